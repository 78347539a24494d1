package io.raftkv.kvserver.rocksdb;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.kvserver.engine.CacheMemory;
import io.raftkv.kvserver.engine.DamagedPageException;
import io.raftkv.kvserver.engine.DiskStatus;
import io.raftkv.kvserver.engine.StoredEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shards that a server keeps on disk. Each one has a database in a folder of its own.
 *
 * <p>Threads: any, one at a time for each shard.
 */
public final class ShardStores implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ShardStores.class);

    /** Pages are written while the disk syncs those of another shard. */
    private static final int WRITERS = 2;

    private final Path folder;
    private final RocksSettings settings;
    private final CacheMemory memory;
    /** The databases by group. */
    private final Map<Long, RocksPageStore> stores = new ConcurrentHashMap<>();

    private final ExecutorService writers =
            Executors.newFixedThreadPool(WRITERS, new DefaultThreadFactory("raftkv-kvserver-pages", true));
    /** Deletes files. That can take seconds, in which the pages of other shards must be written. */
    private final ExecutorService deletions =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("raftkv-kvserver-deletions", true));
    /** Returns the space of deleted data, one shard at a time, because a compaction needs space itself. */
    private final ExecutorService compactions =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("raftkv-kvserver-compactions", true));

    /** Opens the folder, with a cache of a fixed size. */
    public ShardStores(Path folder, long cacheBytes) throws IOException {
        this(folder, new CacheMemory(cacheBytes, System::nanoTime));
    }

    /**
     * Opens the folder.
     *
     * @param memory the heap for frequently used pages of all shards
     */
    public ShardStores(Path folder, CacheMemory memory) throws IOException {
        this.folder = folder;
        this.settings = new RocksSettings(folder);
        RocksPageStore.syncNames(folder.resolve(".."));
        this.memory = memory;
    }

    private Path folderOf(long groupId) {
        return folder.resolve(String.format("%016x", groupId));
    }

    /** Returns whether a shard is on disk. */
    public boolean contains(long groupId) {
        return Files.exists(folderOf(groupId));
    }

    /** Opens the data of a shard, or begins without data if there is none or if its beginning is damaged. */
    public StoredEngine open(long groupId, StoredEngine.RestReader rest) throws IOException {
        try {
            return openOnce(groupId, rest);
        } catch (DamagedPageException e) {
            LOG.error("{}", e.getMessage());
            return openOnce(groupId, rest);
        }
    }

    private StoredEngine openOnce(long groupId, StoredEngine.RestReader rest) throws IOException {
        RocksPageStore store = new RocksPageStore(folderOf(groupId), settings, deletions, compactions);
        StoredEngine engine = null;
        try {
            engine = new StoredEngine(store, memory, writers, rest);
            engine.forEachRecord((key, value) -> {}); // Raft needs all of them at once, so damage must be found now.
            stores.put(groupId, store);
            return engine;
        } catch (IOException | RuntimeException e) {
            if (e instanceof DamagedPageException) {
                store.setAsideAtNextStart();
            }
            if (engine == null) {
                store.close();
            } else {
                engine.close(); // Gives its cache back too.
            }
            throw e;
        }
    }

    /** Deletes the data of a closed shard in the background. */
    public CompletableFuture<@Nullable Void> delete(long groupId) {
        stores.remove(groupId);
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        RocksPageStore.delete(folderOf(groupId));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                deletions);
    }

    /** Returns the groups that are on disk. */
    public List<Long> groups() throws IOException {
        try (Stream<Path> folders = Files.list(folder)) {
            return folders.map(path -> path.getFileName().toString())
                    .filter(name -> name.matches("[0-9a-f]{16}")) // The native library is in the same folder.
                    .map(name -> Long.parseUnsignedLong(name, 16))
                    .toList();
        }
    }

    /** Returns how the disk serves these shards. Cheap. Threads: any. */
    public DiskStatus status() {
        long dataBytes = 0;
        long compactionBytes = 0;
        for (RocksPageStore store : stores.values()) {
            dataBytes += store.dataBytes();
            compactionBytes += store.compactionBytes();
        }
        return new DiskStatus(
                stores.size(),
                dataBytes,
                compactionBytes,
                memory.usedBytes(),
                memory.hits(),
                memory.misses(),
                memory.waits(),
                memory.waitedNanos());
    }

    /**
     * Must be called after all shards were closed. Waits until the data of deleted shards are gone. The next server may create the same shards
     * again, and must not lose their new files.
     */
    @Override
    public void close() {
        writers.shutdown();
        deletions.shutdown();
        compactions.shutdown();
        try {
            writers.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
            deletions.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        settings.close();
    }
}
