package io.raftkv.kvserver;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.StorageEngine;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.rocksdb.RocksSettings;
import io.raftkv.kvserver.rocksdb.ShardStores;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.shard.loop.DataLoops;
import io.raftkv.kvserver.shard.loop.ShardLoop;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.net.OpenFiles;
import io.raftkv.raft.driver.RaftNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the state machines of this server's replicas. Owns their threads, and their data on disk. Threads: any, after {@link #start}. */
final class ShardStates {
    private static final Logger LOG = LoggerFactory.getLogger(ShardStates.class);

    private static final String SHARDS_ON_DISK = "shards-on-disk";
    /** The system property by which tests run all shards on data loops. */
    private static final String DATA_LOOPS = "raftkv.dataLoops";

    private final ServerConfig config;
    private final LocalShards local;
    /** Has a thread for each shard that executes a long write. */
    private final ExecutorService longWrites =
            Executors.newCachedThreadPool(new DefaultThreadFactory("raftkv-kvserver-long-write", true));
    /** Null if the data of all shards are in memory. Then the event loops can do all work. */
    private @Nullable DataLoops dataLoops = Boolean.getBoolean(DATA_LOOPS) ? new DataLoops() : null;
    /** The shards on disk; null if there are none. */
    private @Nullable ShardStores stores;

    /** Keeps the files for stores free from the beginning. A new server accepts clients before {@link #start}. */
    private final OpenFiles.Reservation firstFile;

    /** The groups that the last warning about files has named. */
    private volatile List<Long> lastRefused = List.of();

    ShardStates(ServerConfig config, LocalShards local) {
        this.config = config;
        this.local = local;
        int files = config.engine() == StorageEngine.ROCKSDB ? 1 : 0;
        this.firstFile = OpenFiles.reserve(files, files);
    }

    /** Opens the shards on disk, if the server has or will have any. */
    void start() throws IOException {
        Path onDisk = config.data().resolve(SHARDS_ON_DISK);
        if (config.engine() == StorageEngine.ROCKSDB || Files.exists(onDisk)) {
            ShardStores opened = new ShardStores(onDisk, local.memory.newPageCache());
            stores = opened;
            firstFile.close();
            String lack = RocksSettings.lackOfFiles(0);
            if (lack != null
                    && config.engine() == StorageEngine.ROCKSDB
                    && opened.groups().isEmpty()) {
                throw new IOException("the process " + lack);
            }
            local.disk.followShards(opened::status);
            dataLoops = dataLoops == null ? new DataLoops() : dataLoops;
        }
    }

    /**
     * Decides whether the process has the files for these closed replicas. Those that are on disk open in any case, so that their data can be read.
     *
     * @return what the other replicas wait for, by group; empty if all may open
     * @throws IOException if the files lack, and this server has no replica yet
     */
    Map<Long, String> withoutFiles(List<Long> groupIds) throws IOException {
        ShardStores disk = stores;
        if (disk == null || groupIds.isEmpty()) {
            return Map.of();
        }
        List<Long> stored = groupIds.stream().filter(disk::contains).toList();
        List<Long> added = config.engine() == StorageEngine.MEMORY
                ? List.of()
                : groupIds.stream().filter(id -> !stored.contains(id)).toList();
        String lack = RocksSettings.lackOfFiles(stored.size() + added.size());
        if (lack == null || stored.isEmpty() && added.isEmpty()) {
            return Map.of();
        } else if (stored.isEmpty() && local.table.groups().isEmpty()) {
            throw new IOException("with " + added.size() + " shards, the process " + lack);
        } else if (!stored.isEmpty() && RocksSettings.lackOfFiles(stored.size()) != null) {
            LOG.warn("the process {}, or this server may stop", lack);
        }
        if (!added.isEmpty() && !added.equals(lastRefused)) {
            LOG.warn(
                    "the shards {} get no replica here, because the process {}",
                    added.stream().map(ShardIds::shardOf).toList(),
                    lack);
        }
        lastRefused = added;
        return added.stream().collect(Collectors.toMap(id -> id, id -> "waiting for files: this server " + lack));
    }

    /** Deletes the data of dropped replicas. The process may have ended before it had deleted them. */
    void deleteLeftovers(RaftNode node) throws IOException {
        ShardStores disk = stores;
        if (disk == null) {
            return;
        }
        Set<Long> present = node.groupsOnDisk();
        for (long groupId : disk.groups()) {
            if (!present.contains(groupId) && node.droppedIncarnation(groupId) > 0) {
                disk.delete(groupId).join();
            }
        }
    }

    /** Creates a state machine. A replica that was on disk stays there, because a snapshot of its data may not exist. */
    ShardStateMachine create(RaftNode node, long groupId) throws IOException {
        int shard = ShardIds.shardOf(groupId);
        ShardLoop loop = new ShardLoop(dataLoops == null ? node.loopOf(groupId) : dataLoops.of(shard), longWrites);
        Ownership first =
                Ownership.first(shard, local.table.state().map().owners().founders());
        ShardStores disk = stores;
        if (disk == null || config.engine() == StorageEngine.MEMORY && !disk.contains(groupId)) {
            return new ShardStateMachine(loop, first, local.memory);
        }
        if (config.engine() == StorageEngine.MEMORY) {
            LOG.warn(
                    "shard {}: the data stays on disk, although the engine is 'memory'; move the shard away and back to change that",
                    shard);
        }
        return new ShardStateMachine(loop, first, local.memory, rest -> disk.open(groupId, rest));
    }

    /** Deletes the data on disk of a replica that was dropped, if it has any. */
    CompletionStage<@Nullable Void> delete(long groupId) {
        ShardStores disk = stores;
        return disk == null ? CompletableFuture.completedFuture(null) : disk.delete(groupId);
    }

    /** Ends the threads and closes the shards on disk. All replicas must be closed. */
    void close() throws IOException {
        firstFile.close();
        longWrites.shutdown();
        if (dataLoops != null) {
            dataLoops.close();
        }
        if (stores != null) {
            stores.close();
        }
    }
}
