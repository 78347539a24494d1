package io.raftkv.kvserver.shard.state;

import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.engine.NoRoomException;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.StoredEngine;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a shard on disk: its data, the state of its {@link CommandLog}, and the records of the Raft library, such as the sessions of
 * clients. A checkpoint makes all of them durable together.
 *
 * <p>Threads: the data loop of the shard, unless stated otherwise.
 */
public final class StoredState implements DurableState {
    private static final Logger LOG = LoggerFactory.getLogger(StoredState.class);

    private final Executor dataLoop;
    private final LongSupplier nowNanos;
    private final CommandLog log;
    private final StoredEngine stored;
    private final DeletedData deleted;
    /** Whether something was committed since the last checkpoint began. */
    private boolean hasChanged;
    /** Whether commands were applied since the last commit. If one of them has failed, the state may contain a part of it. */
    private boolean hasUncommitted;

    private CompletableFuture<@Nullable Void> lastCheckpoint = CompletableFuture.completedFuture(null);

    /** Opens the state on disk. Threads: the one that opens the shard. */
    StoredState(Executor dataLoop, LongSupplier nowNanos, CommandLog log, Opener opener) throws IOException {
        this.dataLoop = dataLoop;
        this.nowNanos = nowNanos;
        this.log = log;
        this.stored = opener.open(in -> {
            try {
                log.read(in).run();
            } catch (NoRoomException e) {
                throw new IOException("the scripts do not fit: " + e.getMessage(), e);
            }
        });
        if (stored.engine().featureLevel() > FeatureLevel.own()) {
            stored.close();
            throw new IOException(
                    "the data on disk needs feature level " + stored.engine().featureLevel() + ", but this server has "
                            + FeatureLevel.own() + "; upgrade this server");
        }
        this.deleted = new DeletedData(stored, this::forceCheckpoint);
    }

    /** Opens the data of a shard. */
    @FunctionalInterface
    public interface Opener {
        /** @param rest reads the part of the state that is not in the engine */
        StoredEngine open(StoredEngine.RestReader rest) throws IOException;
    }

    /** Returns the present engine. {@link #clear} replaces it. */
    PageEngine engine() {
        return stored.engine();
    }

    /** Returns whether the data on disk could not be read or written. Then the replica stops at its next command. */
    boolean hasFailed() {
        return stored.hasFailed();
    }

    /** A command will be applied. */
    void beginCommand() {
        hasUncommitted = true;
    }

    /** Returns whether a command has begun since the last commit. No checkpoint is made then. */
    boolean hasUncommitted() {
        return hasUncommitted;
    }

    /** Deletes everything. */
    void clear() throws IOException {
        try {
            stored.clear();
        } catch (IllegalStateException e) {
            throw ofDisk(e);
        }
        hasChanged = false;
        hasUncommitted = false;
        lastCheckpoint = CompletableFuture.completedFuture(null);
    }

    @Override
    public Map<Bytes, Bytes> records() {
        Map<Bytes, Bytes> records = new HashMap<>();
        stored.forEachRecord((key, value) -> records.put(Bytes.wrap(key), Bytes.wrap(value)));
        return records;
    }

    @Override
    public void commit(Map<Bytes, Bytes> changed) throws IOException {
        hasUncommitted = true; // Also without a command: the pieces of a record belong together.
        try {
            changed.forEach((key, value) -> stored.putRecord(key.toArray(), value.asByteBuffer()));
            hasChanged = true;
            hasUncommitted = false;
            deleted.changed();
            checkpointIfDue();
        } catch (IllegalStateException e) {
            throw ofDisk(e);
        }
    }

    /** Returns an exception that stops the server, because its disk has failed. Throws any other failure, which stops only the replica. */
    private static IOException ofDisk(RuntimeException failure) {
        if (failure.getCause() instanceof IOException) {
            return new IOException(failure.getMessage(), failure);
        }
        throw failure;
    }

    /** Reads the state of another replica into the empty engine. Threads: a background thread. */
    PageEngine load(InputStream in) throws IOException {
        PageEngine engine = stored.engine();
        try {
            engine.load(in, FeatureLevel.own());
            return engine;
        } catch (IllegalStateException e) {
            throw ofDisk(e);
        }
    }

    /** Begins a checkpoint if there is much that a restart would have to repeat. */
    private void checkpointIfDue() {
        if (stored.isCheckpointDue()) {
            forceCheckpoint();
        }
    }

    private void forceCheckpoint() {
        hasChanged = true; // Or pages were freed without a command.
        checkpoint();
    }

    /** Frees space of deleted values. Returns whether some is left, and false after a failure of the disk. */
    boolean tidy(int maxSteps) {
        if (hasUncommitted || hasFailed()) {
            return false;
        }
        try {
            checkpointIfDue();
            boolean isSaved = lastCheckpoint.isDone();
            boolean isLeft = stored.isBehind() || stored.tidy(maxSteps);
            if (isSaved && !isLeft) {
                deleted.step(nowNanos.getAsLong());
            }
            return isLeft;
        } catch (IllegalStateException e) {
            if (hasFailed()) {
                return false; // The next command reports the failure.
            }
            throw e;
        }
    }

    /** Completes when everything is durable that was committed until now. */
    public CompletableFuture<@Nullable Void> checkpoint() {
        if (hasUncommitted) {
            throw new IllegalStateException("a command has failed, and the state may contain a part of it");
        }
        if (hasChanged) {
            PageEngine engine = stored.engine();
            engine.setFeatureLevel(Math.max(engine.featureLevel(), log.highestLevel()));
            lastCheckpoint = stored.checkpoint(log.freeze()::writeTo);
            hasChanged = false;
        }
        return lastCheckpoint;
    }

    /** Threads: any but the data loop. */
    @Override
    public void sync() throws IOException {
        await(CompletableFuture.supplyAsync(this::checkpoint, dataLoop).thenCompose(checkpoint -> checkpoint));
    }

    public static void await(CompletableFuture<@Nullable Void> done) throws IOException {
        try {
            done.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException failure
                    ? ofDisk(failure)
                    : new IOException("the state of the shard is not durable: " + e.getCause(), e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted before the state of the shard was durable", e);
        }
    }

    /**
     * The replica will be closed. So it must not wait until a full disk has room: perhaps only the end of this replica makes room. Nor must a
     * slow disk delay the end of the server. Threads: any.
     */
    void willClose() {
        stored.willClose();
    }

    /** Makes the last state durable, so that the next start is quick. */
    @Override
    public void close() {
        willClose();
        try {
            await(checkpoint());
        } catch (IOException | RuntimeException e) {
            LOG.warn("the next start will repeat the commands since the last checkpoint: {}", e.getMessage());
        }
        stored.close();
    }

    /** Closes a state whose Raft group could not be opened. */
    void abandon() {
        stored.close();
    }
}
