/** Reads the lines of {@code raftkv shell} and {@code ctl}, from a terminal or from standard input. */
@NullMarked
package io.raftkv.cli.prompt;

import org.jspecify.annotations.NullMarked;
