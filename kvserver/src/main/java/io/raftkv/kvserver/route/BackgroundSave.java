package io.raftkv.kvserver.route;

import io.raftkv.kvserver.save.FileSaves;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import java.io.IOException;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What BGSAVE writes: the snapshots of the replicas, and the RDB file of a node.
 *
 * <p>Threads: any.
 */
public final class BackgroundSave {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundSave.class);

    private final AtomicInteger running = new AtomicInteger();
    private volatile boolean hasFailed;
    private volatile @Nullable FileSaves file;

    /** Returns null unless this server belongs to a node. */
    public @Nullable FileSaves file() {
        return file;
    }

    public void setFile(FileSaves saves) {
        file = saves;
    }

    /** See {@link FileSaves#save}. */
    public CompletableFuture<Void> saveFile() {
        FileSaves saves = file;
        return saves != null
                ? saves.save()
                : CompletableFuture.failedFuture(new IOException(
                        "only 'raftkv node' has an RDB file; 'raftkv export' and 'redis-cli --rdb' write one"));
    }

    /** Returns whether the file is written without a command. Redis then also saves before it stops. */
    public boolean hasSavePoints() {
        FileSaves saves = file;
        return saves != null && !saves.points().isEmpty();
    }

    /** Returns the state of the file. Without one it is that of the log, where each write is durable before its reply. */
    public FileSaves.Status status() {
        FileSaves saves = file;
        return saves != null
                ? saves.status()
                : new FileSaves.Status(0, Clock.systemUTC().instant().getEpochSecond(), 0, false, -1, -1);
    }

    /** Passes on the fields of INFO. They include the snapshots at the ports where BGSAVE writes nothing else. */
    public void describe(boolean isCluster, BiConsumer<String, Object> fields) {
        FileSaves.Status status = status();
        boolean ofSnapshots = isCluster || file == null;
        fields.accept("rdb_changes_since_last_save", status.changes());
        fields.accept(
                "rdb_bgsave_in_progress", status.runningSeconds() >= 0 || ofSnapshots && running.get() > 0 ? 1 : 0);
        fields.accept("rdb_last_save_time", status.savedAt());
        fields.accept("rdb_last_bgsave_status", status.hasFailed() || ofSnapshots && hasFailed ? "err" : "ok");
        fields.accept("rdb_last_bgsave_time_sec", status.lastSeconds());
        fields.accept("rdb_current_bgsave_time_sec", status.runningSeconds());
        fields.accept("rdb_saves", status.saves());
    }

    /** Ends the saves of the file. Blocks. */
    public void close() {
        FileSaves saves = file;
        if (saves != null) {
            saves.close();
        }
    }

    /** Lets each replica write a snapshot. Returns false if those of the last call have not ended. */
    public boolean begin(List<ShardGroup> shards) {
        if (!running.compareAndSet(0, shards.size())) {
            return false;
        }
        hasFailed = false;
        shards.forEach(shard -> shard.group().takeSnapshot(new Completion() {
            @Override
            public void succeeded(@Nullable Object index) {
                running.decrementAndGet();
            }

            @Override
            public void failed(RaftException failure) {
                hasFailed = true;
                running.decrementAndGet();
                LOG.warn(
                        "BGSAVE wrote no snapshot of shard {}, whose log still has the data: {}",
                        shard.shard(),
                        failure.getMessage());
            }
        }));
        return true;
    }
}
