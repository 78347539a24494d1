/**
 * Shares a database of the plain port ({@link io.raftkv.cli.share.SharingRun}), and finds beforehand which commands of its applications would
 * be refused ({@link io.raftkv.cli.share.TrafficCheck}).
 */
@NullMarked
package io.raftkv.cli.share;

import org.jspecify.annotations.NullMarked;
