/**
 * The base of all work that moves data. A {@link io.raftkv.transfer.Transfer} checks a source, writes it to the cluster, and
 * compares both. All work reports to a {@link io.raftkv.transfer.TransferListener}.
 *
 * <p>This module serves the command {@code raftkv}. Its classes are no API, and may change in any release.
 */
@NullMarked
package io.raftkv.transfer;

import org.jspecify.annotations.NullMarked;
