package io.raftkv.raft.core;

import io.raftkv.raft.ReplicaId;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds the reads of a leader until a quorum has confirmed that it still leads (Raft §6.4).
 *
 * <p>Each batch of reads gets the next round number. Each append contains the highest number so far, and followers echo
 * it. So the response to an earlier message has a lower number, and cannot confirm a read that came after that message.
 * The numbers continue in the next term, but not after a restart. So a follower echoes only rounds of its own term.
 *
 * <p>Threads: the group's loop.
 */
final class ReadRounds {
    /**
     * The replica that serves a batch of reads.
     *
     * @param follower null for reads of this replica
     * @param runId of the follower, see {@link Message.ReadIndex}
     * @param token of the reads here, or the follower's id for them
     * @param isChange whether the token is that of a change of members, which has only read the configuration
     */
    record Reader(@Nullable ReplicaId follower, long runId, long token, boolean isChange) {
        Reader(@Nullable ReplicaId follower, long runId, long token) {
            this(follower, runId, token, false);
        }
    }

    private record Waiting(long round, Reader reader, long index) {}

    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private long lastRound;

    long lastRound() {
        return lastRound;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    int size() {
        return waiting.size();
    }

    /** Begins a round. Only responses to messages that are sent from now on confirm it. */
    long begin() {
        return ++lastRound;
    }

    /** Adds reads that arrived when {@code commitIndex} was committed. */
    void add(Reader reader, long commitIndex) {
        waiting.add(new Waiting(++lastRound, reader, commitIndex));
    }

    /** Releases, in order, the reads whose round {@code confirmed} accepts. */
    void release(LongPredicate confirmed, ReadyConsumer ready) {
        while (!waiting.isEmpty() && confirmed.test(waiting.getFirst().round())) {
            Waiting read = waiting.removeFirst();
            ready.accept(read.reader(), read.index());
        }
    }

    /** Removes all reads, because they will not be confirmed. */
    void drain(Consumer<Reader> readers) {
        while (!waiting.isEmpty()) {
            readers.accept(waiting.removeFirst().reader());
        }
    }

    /** Receives reads that may be served when {@code index} is applied. */
    interface ReadyConsumer {
        void accept(Reader reader, long index);
    }
}
