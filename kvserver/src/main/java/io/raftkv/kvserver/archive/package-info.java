/**
 * Archives the logs of all shards, and rebuilds the data of a moment from them (docs/adr/0040). This code runs in the command {@code raftkv},
 * which supplies the {@link io.raftkv.kvserver.archive.ArchiveSource} and the {@link io.raftkv.kvserver.archive.ArchiveStore}. Servers use only
 * {@link io.raftkv.kvserver.archive.ArchiveStreams}.
 */
@NullMarked
package io.raftkv.kvserver.archive;

import org.jspecify.annotations.NullMarked;
