/**
 * Archives the logs of all shards, and rebuilds the data of a moment from them (docs/adr/0040). The caller supplies the
 * {@link io.raftkv.transfer.archive.ArchiveSource} and the {@link io.raftkv.transfer.archive.ArchiveStore}.
 */
@NullMarked
package io.raftkv.transfer.archive;

import org.jspecify.annotations.NullMarked;
