/**
 * Shares a database of the plain port ({@link io.raftkv.transfer.share.SharingRun}), and finds beforehand which commands of its applications would
 * be refused ({@link io.raftkv.transfer.share.TrafficCheck}).
 */
@NullMarked
package io.raftkv.transfer.share;

import org.jspecify.annotations.NullMarked;
