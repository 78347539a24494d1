/**
 * Decides what the coordinator does about dead KV servers, and about shards and groups that are too large or too busy.
 * This package has no clock, no threads and no I/O.
 */
@NullMarked
package io.raftkv.coordinator.plan;

import org.jspecify.annotations.NullMarked;
