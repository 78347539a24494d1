/**
 * Decides what the coordinator does about dead KV servers. This package has no clock, no threads and no I/O.
 */
@NullMarked
package io.raftkv.coordinator.plan;

import org.jspecify.annotations.NullMarked;
