package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.shard.request.Request;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets Raft confirm reads in batches. All reads that arrive in one iteration of the loop are one request to Raft. When it has succeeded, they
 * run one after the other at the same cluster time, and their keys are searched together.
 *
 * <p>Threads: the loop of the shard.
 */
final class ReadBatches {
    private static final Logger LOG = LoggerFactory.getLogger(ReadBatches.class);

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final ReadMode mode;
    private final ObjLongConsumer<Request> onConfirmed;
    private final BiConsumer<Request, RaftException> onFailed;
    private final long[] positions = new long[View.KEYS_AHEAD];

    /** The batch that Raft has not received yet. A later read must not use an earlier confirmation. */
    private @Nullable Batch open;

    /** @param onConfirmed receives a request and the cluster time, when the state has all writes that had ended at its arrival */
    ReadBatches(
            RaftGroup group,
            ShardStateMachine state,
            ReadMode mode,
            ObjLongConsumer<Request> onConfirmed,
            BiConsumer<Request, RaftException> onFailed) {
        this.group = group;
        this.state = state;
        this.mode = mode;
        this.onConfirmed = onConfirmed;
        this.onFailed = onFailed;
    }

    void add(Request request) {
        boolean isFirst = open == null;
        Batch batch = open == null ? new Batch() : open;
        open = batch;
        batch.requests.add(request);
        if (isFirst) {
            group.loop().execute(batch);
        }
    }

    private final class Batch implements Runnable, Completion {
        private final List<Request> requests = new ArrayList<>();

        @Override
        public void run() {
            open = null;
            group.read(mode, () -> null, this);
        }

        @Override
        public void succeeded(@Nullable Object nothing) {
            long timeMs = group.clusterTimeMs();
            for (int i = 0, announced = 0; i < requests.size(); i++) {
                announced = i == announced ? announce(i) : announced;
                try {
                    onConfirmed.accept(requests.get(i), timeMs);
                } catch (RuntimeException e) {
                    log(e);
                }
            }
        }

        /** Announces the keys of the requests from an index on that have its database. Returns the index of the first request that is left. */
        private int announce(int from) {
            int database = requests.get(from).task.database();
            int count = 0;
            int next = from;
            for (; next < requests.size() && count < positions.length; next++) {
                ShardTask task = requests.get(next).task;
                long[] keys = task.positions();
                for (int i = 0; i < keys.length && count < positions.length && task.database() == database; i++) {
                    positions[count++] = keys[i];
                }
            }
            try {
                if (count > 1) {
                    state.engine().read(database, state.engine().lastTimeMs()).lookAhead(positions, count);
                }
            } catch (RuntimeException e) {
                log(e);
            }
            return next;
        }

        @Override
        public void failed(RaftException failure) {
            for (Request request : requests) {
                try {
                    onFailed.accept(request, failure);
                } catch (RuntimeException e) {
                    log(e);
                }
            }
        }

        /** A defect concerns one request. The others of its batch must get their replies. */
        private void log(RuntimeException defect) {
            LOG.error("shard {}: a read failed; the others continue", ShardIds.shardOf(group.id()), defect);
        }
    }
}
