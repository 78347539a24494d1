/**
 * Commands in the log. {@link io.raftkv.kvserver.apply.CommandEncoder} encodes writes where they arrive, and
 * {@link io.raftkv.kvserver.apply.CommandLog} executes them on every replica. {@link io.raftkv.kvserver.apply.DataCommands} numbers them.
 */
@NullMarked
package io.raftkv.kvserver.apply;

import org.jspecify.annotations.NullMarked;
