/**
 * What the functions of all commands use. The functions are in one package for each type; {@code hash} is a short example.
 *
 * <p>{@link io.raftkv.kvserver.command.Command} joins a function with its row. {@link io.raftkv.kvserver.command.Args} reads arguments, and
 * {@code Doubles} and {@code FloatingNumber} read and write numbers as Redis does.
 *
 * <p>These packages depend neither on Raft groups nor on connections. Threads: any; the functions have no state.
 */
@NullMarked
package io.raftkv.kvserver.command;

import org.jspecify.annotations.NullMarked;
