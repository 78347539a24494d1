/** The input and output of all commands: streams, tables, help, signals and exit codes. */
@NullMarked
package io.raftkv.cli.console;

import org.jspecify.annotations.NullMarked;
