/** The options that several commands have. */
@NullMarked
package io.raftkv.cli.options;

import org.jspecify.annotations.NullMarked;
