/**
 * Presses the memory of full servers, which run as real processes. {@link io.raftkv.cli.it.pressure.PressureIT} combines the rows of
 * {@link io.raftkv.cli.it.pressure.User} by a seed. {@link io.raftkv.cli.it.pressure.FullCacheSoakIT} runs one scenario for a long time.
 */
package io.raftkv.cli.it.pressure;
