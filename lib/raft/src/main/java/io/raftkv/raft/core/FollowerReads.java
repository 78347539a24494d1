package io.raftkv.raft.core;

import io.raftkv.raft.ReplicaId;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Confirms the reads of a replica that does not lead (Raft §6.4). The replica asks the leader for an index, and serves
 * the read when it has committed up to that index.
 *
 * <p>An index is valid whichever leader sent it and in whichever term, because a majority confirmed that leader after
 * the request. It is not valid for a later request. So no request id is used twice, and a random number distinguishes
 * the requests of this run of the replica from those before its restart.
 *
 * <p>Each read gets a reply within an election time-out.
 *
 * <p>Threads: the group's loop.
 */
final class FollowerReads {
    /** Requests without a response. The reads of one loop iteration share a request. */
    private static final int MAX_PENDING = 1024;

    private static final class Request {
        final long token;
        final long deadline;
        /** -1 until the leader has replied. */
        long index = -1;

        Request(long token, long deadline) {
            this.token = token;
            this.deadline = deadline;
        }
    }

    private final ReplicaState state;
    private final Outbox outbox;
    private final long runId;
    /** By id, which is also the order of their deadlines. */
    private final SortedMap<Long, Request> requests = new TreeMap<>();

    private long lastId;
    /** The number of requests that have received an index and wait for the commit. */
    private int confirmed;

    /** @param runId a random number, different for each run of this replica */
    FollowerReads(ReplicaState state, Outbox outbox, long runId) {
        this.state = state;
        this.outbox = outbox;
        this.runId = runId;
    }

    void read(long token) {
        ReplicaId leader = state.leader();
        if (leader == null) {
            fail(token, Effect.ReadFailed.Cause.NOT_LEADER);
        } else if (requests.size() >= MAX_PENDING) {
            fail(token, Effect.ReadFailed.Cause.TOO_MANY);
        } else {
            long id = ++lastId;
            requests.put(id, new Request(token, state.now() + state.options.electionMinNanos()));
            outbox.send(leader, new Message.ReadIndex(state.term(), runId, id));
        }
    }

    private void fail(long token, Effect.ReadFailed.Cause cause) {
        outbox.emit(new Effect.ReadFailed(token, cause, state.leader()));
    }

    void onResponse(Message.ReadIndexResponse message) {
        Request request = message.runId() == runId ? requests.get(message.id()) : null;
        if (request == null || request.index >= 0) {
            // The request has timed out, the response is a duplicate, or the replica has restarted since.
            return;
        }
        if (message.index() < 0) {
            requests.remove(message.id());
            fail(request.token, Effect.ReadFailed.Cause.NOT_LEADER);
            return;
        }
        request.index = message.index();
        confirmed++;
    }

    /** Releases the reads whose index is committed here. */
    void release() {
        if (confirmed == 0) {
            return;
        }
        requests.values().removeIf(request -> {
            boolean ready = request.index >= 0 && request.index <= state.commitIndex();
            if (ready) {
                confirmed--;
                outbox.emit(new Effect.ReadReady(request.token, request.index));
            }
            return ready;
        });
    }

    long deadline() {
        return requests.isEmpty()
                ? Long.MAX_VALUE
                : requests.values().iterator().next().deadline;
    }

    /** Fails the reads that have timed out. */
    void tick() {
        while (state.now() >= deadline()) {
            Iterator<Request> oldest = requests.values().iterator();
            Request late = oldest.next();
            oldest.remove();
            confirmed -= late.index >= 0 ? 1 : 0;
            fail(late.token, Effect.ReadFailed.Cause.NO_ANSWER);
        }
    }

    /** Fails all reads, because a hibernating leader has no requests to reply to. */
    void leaderHibernates() {
        release();
        failAll(Effect.ReadFailed.Cause.NO_ANSWER);
    }

    /** Fails all reads, because the former leader may never reply. */
    void leaderChanged() {
        failAll(Effect.ReadFailed.Cause.NOT_LEADER);
    }

    private void failAll(Effect.ReadFailed.Cause cause) {
        List<Request> lost = new ArrayList<>(requests.values());
        requests.clear();
        confirmed = 0;
        lost.forEach(request -> fail(request.token, cause));
    }
}
