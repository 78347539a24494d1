package io.raftkv.kvserver.rocksdb;

import io.raftkv.net.OpenFiles;
import io.raftkv.net.OwnerOnly;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.CompressionType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.Options;
import org.rocksdb.WriteBufferManager;

/**
 * What all databases of a server share: the native library, and memory outside the heap.
 *
 * <p>The values are pages of about 2 KiB, and the keys are their numbers. So values are in blob files, and only some 20 bytes per page take
 * part in compactions.
 *
 * <p>Threads: any.
 */
public final class RocksSettings implements AutoCloseable {
    /** Fixed, because a server may go back to a release with an earlier RocksDB. */
    private static final int TABLE_FORMAT = 6;

    private static final long INDEX_BYTES = 32 << 20;
    private static final long WRITE_BUFFERS_BYTES = 64 << 20;
    private static final long WRITE_BUFFER_BYTES = 8 << 20;
    /** A write buffer grows in these steps. By default, the first page takes 1 MiB, so that a few dozen shards would fill the memory. */
    private static final long WRITE_BUFFER_STEP_BYTES = 64 << 10;

    private static final long BLOB_FILE_BYTES = 64 << 20;
    /** The first level and its files are small, because they contain no values. Otherwise each compaction would write all keys again. */
    private static final long FIRST_LEVEL_BYTES = 4 << 20;

    private static final long FILE_BYTES = 2 << 20;
    /** If the oldest quarter of all blob files contains more garbage than this part, RocksDB writes their other values again. */
    private static final double MAX_GARBAGE = 0.5;

    static final double OLDEST = 0.25;

    /** The lock, the two logs, the list of files, and the folder twice. */
    private static final int FIXED_FILES = 6;
    /** RocksDB caches this many files fewer than its option says, and at least this many. */
    private static final int FILE_MARGIN = 10;

    private static final int MAX_OPEN_FILES = 500;
    /** For flushes and compactions, whose threads all databases share. */
    private static final int BACKGROUND_FILES = 32;
    /** The list of files grows in these steps on the disk. By default, a shard without data takes 4 MiB. */
    private static final long MANIFEST_STEP_BYTES = 64 << 10;

    private final Cache indexes;
    private final WriteBufferManager buffers;
    private final OpenFiles.Reservation background;

    /** @param folder receives the native library. The temporary folder of the system may forbid to execute files */
    public RocksSettings(Path folder) throws IOException {
        // RocksDB creates files that all accounts can read.
        OwnerOnly.createFolder(folder);
        loadLibrary(folder);
        // The write buffers count as content of the cache.
        indexes = new LRUCache(INDEX_BYTES + WRITE_BUFFERS_BYTES);
        buffers = new WriteBufferManager(WRITE_BUFFERS_BYTES, indexes);
        background = OpenFiles.reserve(BACKGROUND_FILES, BACKGROUND_FILES);
    }

    private static void loadLibrary(Path folder) throws IOException {
        try {
            NativeLibraryLoader.getInstance().loadLibrary(folder.toString());
        } catch (RuntimeException | LinkageError e) {
            throw new IOException(
                    "RocksDB does not run on this machine, so the data must be in memory (--engine memory): "
                            + e.getMessage(),
                    e);
        }
    }

    /** Reserves the files of a database. */
    static OpenFiles.Reservation reserveFiles() {
        return OpenFiles.reserve(FIXED_FILES + FILE_MARGIN, MAX_OPEN_FILES);
    }

    /** Returns why the process cannot open so many further databases, with the remedy; null if it can. */
    public static @Nullable String lackOfFiles(int databases) {
        int missing = OpenFiles.missing(databases, FIXED_FILES + FILE_MARGIN, MAX_OPEN_FILES);
        return missing == 0
                ? null
                : "can open too few files for the engine rocksdb; raise the limit (ulimit -n) by " + missing
                        + " or more";
    }

    /** Returns the options of a database. The caller closes them. */
    Options options(OpenFiles.Reservation reserved) {
        return new Options()
                .setCreateIfMissing(true)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(2)
                .setMaxOpenFiles(reserved.files() - FIXED_FILES + FILE_MARGIN)
                .setTableCacheNumshardbits(0) // Each part of that cache would round its share up.
                .setManifestPreallocationSize(MANIFEST_STEP_BYTES)
                .setAvoidFlushDuringShutdown(true)
                .setWriteBufferManager(buffers)
                .setWriteBufferSize(WRITE_BUFFER_BYTES)
                .setArenaBlockSize(WRITE_BUFFER_STEP_BYTES)
                .setMaxBytesForLevelBase(FIRST_LEVEL_BYTES)
                .setTargetFileSizeBase(FILE_BYTES)
                .setEnableBlobFiles(true)
                .setBlobFileSize(BLOB_FILE_BYTES)
                .setBlobCompressionType(CompressionType.LZ4_COMPRESSION)
                .setEnableBlobGarbageCollection(true)
                .setBlobGarbageCollectionAgeCutoff(OLDEST)
                .setBlobGarbageCollectionForceThreshold(MAX_GARBAGE)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setFormatVersion(TABLE_FORMAT)
                        .setUniformCvThreshold(-1) // RocksDB 10 takes the mark of evenly spread keys for damage.
                        .setBlockCache(indexes)
                        .setCacheIndexAndFilterBlocks(true)
                        .setFilterPolicy(new BloomFilter(10)));
    }

    /** Must be called after all databases were closed. */
    @Override
    public void close() {
        buffers.close();
        indexes.close();
        background.close();
    }
}
