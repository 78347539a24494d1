/**
 * The shell of the key-value store: executes lines, and prints replies.
 *
 * <p>Threads: the main thread, unless a class says otherwise.
 */
@NullMarked
package io.raftkv.cli.shell;

import org.jspecify.annotations.NullMarked;
