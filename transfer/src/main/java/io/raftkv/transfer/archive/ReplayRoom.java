package io.raftkv.transfer.archive;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.engine.NoRoomException;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.rocksdb.ShardStores;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.kvserver.shard.state.StoredState;
import io.raftkv.raft.StateDoesNotFit;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Provides the state for one {@link ShardReplay} at a time: in the heap, or on disk if the shard does not fit.
 *
 * <p>Threads: one.
 */
final class ReplayRoom implements Closeable {
    private static final long LEAST_CACHE_BYTES = 8 << 20;

    private final Path folder;
    private final long heapBytes;
    private final Set<Integer> large = new HashSet<>();
    private @Nullable ShardStores stores;

    /** Uses an empty state. It may begin again with another one. */
    @FunctionalInterface
    interface Work {
        void run(ShardReplay replay) throws IOException;
    }

    ReplayRoom(Path folder, long heapBytes) {
        this.folder = folder;
        this.heapBytes = heapBytes;
    }

    void run(Ownership first, Work work) throws IOException {
        if (large.contains(first.shard()) || !runInHeap(first, work)) {
            large.add(first.shard());
            runOnDisk(first, work);
        }
    }

    private boolean runInHeap(Ownership first, Work work) throws IOException {
        try (ShardReplay replay =
                new ShardReplay(new ShardStateMachine(null, first, new ServerMemory(heapBytes, heapBytes)))) {
            work.run(replay);
            return true;
        } catch (StateDoesNotFit | NoRoomException e) {
            return false;
        }
    }

    private void runOnDisk(Ownership first, Work work) throws IOException {
        if (stores == null) {
            Files.createDirectories(folder);
            stores = new ShardStores(folder, Math.max(LEAST_CACHE_BYTES, heapBytes / 2));
        }
        ShardStores disk = stores;
        try (ShardReplay replay =
                new ShardReplay(new ShardStateMachine(null, first, rest -> disk.open(first.shard(), rest)))) {
            work.run(replay);
        }
        StoredState.await(disk.delete(first.shard()));
    }

    @Override
    public void close() {
        if (stores != null) {
            stores.close();
        }
    }
}
