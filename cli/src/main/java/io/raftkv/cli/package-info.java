/**
 * The command line {@code raftkv}. {@link io.raftkv.cli.Main} selects the sub-command, and {@link io.raftkv.cli.console.Failures} converts
 * exceptions to messages and exit codes.
 *
 * <p>The sub-commands have packages of their own: {@code node} runs the coordinator and KV servers, {@code shell} and {@code ctl}
 * are shells for keys and for the cluster, {@code log} repairs data folders, {@code bench} measures a cluster.
 *
 * <p>Threads: commands run on the main thread, unless a class states otherwise.
 */
@NullMarked
package io.raftkv.cli;

import org.jspecify.annotations.NullMarked;
