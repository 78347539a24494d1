/** {@code raftkv changes}, which prints the change feed. */
@NullMarked
package io.raftkv.cli.changes;

import org.jspecify.annotations.NullMarked;
