/** {@code raftkv mirror} and {@code mirror switch}. */
@NullMarked
package io.raftkv.cli.mirror;

import org.jspecify.annotations.NullMarked;
