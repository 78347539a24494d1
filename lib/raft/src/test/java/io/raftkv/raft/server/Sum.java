package io.raftkv.raft.server;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.StateMachine;
import io.raftkv.testkit.Patience;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Adds numbers; the result is the sum. */
public final class Sum implements StateMachine {
    private final AtomicLong sum = new AtomicLong();

    public static Bytes add(long value) {
        return Bytes.utf8(Long.toString(value));
    }

    /** Adds a number through the present leader, and repeats that after a refusal. Returns the sum. */
    public static long add(Supplier<RaftGroup> leader, long value)
            throws InterruptedException, ExecutionException, TimeoutException {
        while (true) {
            try {
                return (Long) Patience.get(leader.get().propose(add(value)));
            } catch (ExecutionException refused) {
                if (!(refused.getCause() instanceof RaftException.NotLeader)) {
                    throw refused;
                }
            }
        }
    }

    /** Returns the sum. Threads: any. */
    public long sum() {
        return sum.get();
    }

    @Override
    public Object apply(EntryInfo entry, Bytes command) {
        return sum.addAndGet(Long.parseLong(command.toUtf8()));
    }

    @Override
    public FrozenState freeze() {
        long frozen = sum.get();
        return new FrozenState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                new DataOutputStream(out).writeLong(frozen);
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public Runnable load(InputStream in) throws IOException {
        long loaded = new DataInputStream(in).readLong();
        return () -> sum.set(loaded);
    }
}
