/**
 * Commands in the log. {@link io.raftkv.kvserver.apply.CommandEncoder} encodes writes where they arrive, and
 * {@link io.raftkv.kvserver.apply.CommandLog} executes them on every replica. {@link io.raftkv.kvserver.apply.DataCommands} numbers them.
 *
 * <p>{@code WriteAttempts} tries each write with small limits. If they do not suffice, the write starts again on a thread of its own, with the
 * {@code Allowance} that the leader has put into the entry. A {@code Meter} counts the same steps and memory on all replicas. A transaction or script
 * runs under a savepoint, and is undone at a limit. {@code EarlyExecution} has the rules for the entries of earlier releases.
 */
@NullMarked
package io.raftkv.kvserver.apply;

import org.jspecify.annotations.NullMarked;
