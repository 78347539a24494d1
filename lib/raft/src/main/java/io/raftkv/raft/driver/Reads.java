package io.raftkv.raft.driver;

import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.core.Effect;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.replica.MachineRunner;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.UserCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the reads of one replica until they are served. The core confirms all reads of a loop iteration together. They
 * are served as soon as the state machine has applied the entries that were committed before.
 *
 * <p>Threads: the group's event loop. Reads are served where the state machine runs.
 */
final class Reads {
    private record Read(Supplier<? extends @Nullable Object> query, Completion completion) {}

    /** Reads that were requested in the same loop iteration. */
    private record Batch(long sinceNanos, Queue<Read> reads) {}

    /** Reads that can be served when the entry at {@code index} is applied. */
    private record Confirmed(long index, long sinceNanos, Queue<Read> reads) {}

    private static final ReadMode[] MODES = ReadMode.values();

    private final Replica replica;
    private final MachineRunner runner;

    private final Map<ReadMode, Batch> added = new EnumMap<>(ReadMode.class);
    private final Map<Long, Batch> confirming = new TreeMap<>();
    private final ArrayDeque<Confirmed> confirmed = new ArrayDeque<>();
    private long nextToken;

    Reads(Replica replica, MachineRunner runner) {
        this.replica = replica;
        this.runner = runner;
    }

    void add(ReadMode mode, Supplier<? extends @Nullable Object> query, Completion completion) {
        added.computeIfAbsent(mode, none -> new Batch(replica.loop().nowNanos(), new ArrayDeque<>()))
                .reads()
                .add(new Read(query, completion));
    }

    /** Requests confirmation of all added reads. Reads that a completion adds belong to the next iteration. */
    void confirm(Consumer<Input> step) {
        for (ReadMode mode : MODES) {
            Batch reads = added.remove(mode);
            if (reads != null) {
                long token = nextToken++;
                confirming.put(token, reads);
                step.accept(new Input.Read(token, mode));
            }
        }
    }

    void ready(Effect.ReadReady effect) {
        Batch batch = confirming.remove(effect.token());
        if (batch != null) {
            confirmed.add(new Confirmed(effect.index(), batch.sinceNanos(), batch.reads()));
        }
    }

    void failed(Effect.ReadFailed effect) {
        Batch batch = confirming.remove(effect.token());
        if (batch != null) {
            fail(batch.reads(), failure(effect));
        }
    }

    private static RaftException failure(Effect.ReadFailed effect) {
        return switch (effect.cause()) {
            case NOT_LEADER -> new RaftException.NotLeader(effect.leader());
            case NO_ANSWER -> new RaftException.Busy("the leader does not reply, or this replica is far behind", 100);
            case TOO_MANY -> new RaftException.Busy("too many reads wait for the leader", 50);
        };
    }

    /** Serves the confirmed reads up to the index {@code last}, which is applied before any later call of the state machine. */
    void serve(long last) {
        while (!confirmed.isEmpty() && confirmed.getFirst().index() <= last) {
            Confirmed next = confirmed.removeFirst();
            serve(next.reads(), next.sinceNanos());
        }
    }

    private void serve(Queue<Read> reads, long sinceNanos) {
        runner.call(
                () -> {
                    for (Read read = reads.poll(); read != null; read = reads.poll()) {
                        UserCode.serve(read.query(), read.completion());
                    }
                    return reads;
                },
                served -> replica.metrics().served(sinceNanos),
                why -> {
                    replica.fail(why);
                    fail(reads, replica.stopped());
                });
    }

    /** Fails all reads. */
    void close(RaftException failure) {
        List<Read> all = new ArrayList<>();
        added.values().forEach(batch -> all.addAll(batch.reads()));
        confirming.values().forEach(batch -> all.addAll(batch.reads()));
        confirmed.forEach(batch -> all.addAll(batch.reads()));
        added.clear();
        confirming.clear();
        confirmed.clear();
        fail(all, failure);
    }

    private static void fail(Collection<Read> reads, RaftException failure) {
        reads.forEach(read -> UserCode.fail(read.completion(), failure));
    }
}
