package io.raftkv.system.partition;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.ClientConfig;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvException;
import io.raftkv.net.SocketIo;
import io.raftkv.raft.sim.Model;
import io.raftkv.raft.sim.Operation;
import io.raftkv.raft.sim.checks.LinearizabilityChecker;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a few keys continuously, and records the history of all clients. Half of the threads use {@link
 * KvClient}, and the others behave like plain Redis clients.
 */
final class RegisterLoad implements AutoCloseable {
    private static final int THREADS = 8;
    private static final int KEYS = 8;
    /** Leaves room on the processors for the servers. */
    private static final long PAUSE_NANOS = 2_000_000;

    /** A read, or a write of a value that nothing else writes. */
    record Access(String key, @Nullable String written) {}

    private static final Model<Access> REGISTER = new Model<>() {
        @Override
        public Step step(@Nullable Object state, Access access) {
            return access.written() == null ? new Step(state, state) : new Step(access.written(), "OK");
        }

        @Override
        public String key(Access access) {
            return access.key();
        }
    };

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    private final List<Future<?>> running = new ArrayList<>();
    private final ConcurrentLinkedQueue<Operation<Access>> history = new ConcurrentLinkedQueue<>();
    /** The time of the last acknowledged write of each key, in nanoseconds. */
    private final ConcurrentMap<Integer, Long> lastWrites = new ConcurrentHashMap<>();

    private final ConcurrentMap<Integer, Long> longestGaps = new ConcurrentHashMap<>();
    private final AtomicInteger writes = new AtomicInteger();
    private final KvClient client;
    private volatile boolean stopped;
    /** A part of the key names. New names keep each history short enough for the checker. */
    private volatile int round;

    RegisterLoad(String coordinators, List<String> servers) {
        client = KvClient.connect(ClientConfig.of(coordinators));
        for (int i = 0; i < THREADS; i++) {
            int thread = i;
            running.add(threads.submit(() -> work(thread, servers)));
        }
    }

    private void work(int thread, List<String> servers) {
        try (PlainClient plain = new PlainClient(loops, servers, thread)) {
            for (int i = thread; !stopped; i++) {
                int key = i % KEYS;
                String name = "register:" + key + ":" + round;
                String written = i % 3 == 0 ? null : thread + "." + i;
                access(thread, new Access(name, written), thread % 2 == 0 ? null : plain, key);
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private void access(int thread, Access access, @Nullable PlainClient plain, int key) {
        long called = System.nanoTime();
        try {
            Object result = plain == null ? throughKvClient(access) : throughPlainClient(access, plain);
            if (result == NOTHING_HAPPENED) {
                return;
            }
            long returned = System.nanoTime();
            history.add(new Operation<>(thread, access, called, returned, result));
            if (access.written() != null) {
                writes.incrementAndGet();
                Long before = lastWrites.put(key, returned);
                longestGaps.merge(key, before == null ? 0 : returned - before, Math::max);
            }
        } catch (PlainClient.UnknownOutcome unknown) {
            if (access.written() != null) {
                history.add(new Operation<>(thread, access, called, Operation.NEVER, null));
            }
        }
    }

    private static final Object NOTHING_HAPPENED = new Object();

    private @Nullable Object throughKvClient(Access access) throws PlainClient.UnknownOutcome {
        try {
            if (access.written() == null) {
                return client.get(access.key());
            }
            client.put(access.key(), access.written());
            return "OK";
        } catch (KvException failed) {
            if (failed.mayHaveHappened()) {
                throw new PlainClient.UnknownOutcome();
            }
            return NOTHING_HAPPENED;
        }
    }

    private static @Nullable Object throughPlainClient(Access access, PlainClient plain)
            throws PlainClient.UnknownOutcome {
        RespValue reply = access.written() == null
                ? plain.attempt("GET", access.key())
                : plain.attempt("SET", access.key(), access.written());
        if (reply == null) {
            return NOTHING_HAPPENED;
        }
        return reply.isNull() ? null : reply.asText();
    }

    /** Starts a new measurement of the gaps, with new keys. */
    void nextRound() {
        round++;
        lastWrites.replaceAll((key, before) -> System.nanoTime());
        longestGaps.clear();
    }

    /** Returns whether each key was written since {@code nanoTime}. */
    boolean wroteAllSince(long nanoTime) throws ExecutionException, InterruptedException {
        for (Future<?> thread : running) {
            if (thread.isDone()) {
                thread.get(); // Throws what ended it.
            }
        }
        return lastWrites.size() == KEYS && Collections.min(lastWrites.values()) > nanoTime;
    }

    /** Returns the longest time in this round in which any key was not written, in milliseconds. */
    long longestGapMs() {
        long now = System.nanoTime();
        return IntStream.range(0, KEYS)
                        .mapToLong(key -> Math.max(
                                longestGaps.getOrDefault(key, 0L), now - Objects.requireNonNull(lastWrites.get(key))))
                        .max()
                        .orElseThrow()
                / 1_000_000;
    }

    int writes() {
        return writes.get();
    }

    /** Ends the load. Returns the violation in its history, or empty if the history is linearizable. */
    Optional<String> stopAndCheck() throws Exception {
        stopped = true;
        threads.shutdown();
        for (Future<?> thread : running) {
            thread.get(30, TimeUnit.SECONDS);
        }
        return LinearizabilityChecker.check(history, REGISTER);
    }

    @Override
    public void close() {
        stopped = true;
        threads.shutdownNow();
        client.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
