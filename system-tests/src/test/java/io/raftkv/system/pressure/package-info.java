/**
 * Presses the memory of full servers, which run as real processes. {@link io.raftkv.system.pressure.PressureIT} combines the rows of
 * {@link io.raftkv.system.pressure.User} by a seed. {@link io.raftkv.system.pressure.FullCacheSoakIT} runs one scenario for a long time.
 */
package io.raftkv.system.pressure;
