package io.raftkv.kvserver.rocksdb;

import java.util.function.LongSupplier;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Removes deleted pages from the blob files of one database. RocksDB finds them only when it compacts the keys, and deletions are too small to
 * cause that.
 *
 * <p>The first compaction writes only keys, so it needs almost no space. It deletes the blob files without any valid page. If much garbage is
 * left, further compactions copy the valid pages of the oldest files, as many as the disk has room for.
 *
 * <p>Threads: {@link #collect} one at a time; {@link #setCancelled} any.
 */
final class BlobGarbage implements AutoCloseable {
    /** Less garbage than this part of the files is not worth the copies, unless it exceeds the free space. */
    private static final int MIN_PART = 4;

    private final LongSupplier room;
    private final CompactRangeOptions everything = new CompactRangeOptions()
            .setExclusiveManualCompaction(false)
            .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);

    /** @param room returns how many bytes may be written to the disk */
    BlobGarbage(LongSupplier room) {
        this.room = room;
    }

    /** Blocks until the space is free. */
    void collect(RocksDB database) throws RocksDBException {
        try {
            compact(database, 0);
            long before = Long.MAX_VALUE;
            while (true) {
                long total = database.getLongProperty("rocksdb.live-blob-file-size");
                long garbage = database.getLongProperty("rocksdb.live-blob-file-garbage-size");
                long free = Math.max(0, room.getAsLong());
                if (garbage >= before || garbage <= Math.min(total / MIN_PART, free)) {
                    return;
                }
                before = garbage;
                // Half of the room, because the files differ in their size and garbage.
                compact(database, Math.min(1, free / 2.0 / Math.max(1, total - garbage)));
            }
        } finally {
            copyOldest(database, RocksSettings.OLDEST);
        }
    }

    private void compact(RocksDB database, double copiedPart) throws RocksDBException {
        copyOldest(database, copiedPart);
        database.compactRange(null, null, null, everything);
    }

    /** Sets the part of the blob files whose pages a compaction copies. */
    private static void copyOldest(RocksDB database, double part) throws RocksDBException {
        database.setOptions(MutableColumnFamilyOptions.builder()
                .setBlobGarbageCollectionAgeCutoff(part)
                .build());
    }

    /** While this is set, {@link #collect} ends soon, with an exception. */
    synchronized void setCancelled(boolean isCancelled) {
        if (everything.isOwningHandle()) {
            everything.setCanceled(isCancelled);
        }
    }

    @Override
    public synchronized void close() {
        everything.close();
    }
}
