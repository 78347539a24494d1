/**
 * What all commands that move data share. A {@link io.raftkv.cli.transfer.Transfer} checks a source, writes it to the cluster, and
 * compares both.
 */
@NullMarked
package io.raftkv.cli.transfer;

import org.jspecify.annotations.NullMarked;
