package io.raftkv.raft.sim.clients;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.world.StateFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;

/**
 * A {@link SimKv} with sessions, in memory or on disk. The first byte of a command tells whether it belongs to a session.
 */
public final class SessionKv implements StateMachine {
    private static final byte SESSION_COMMAND = 1;

    private final SimKv kv = new SimKv();
    private final StateMachine plain;
    private final SessionMachine sessions;

    /** Creates a state machine in memory. */
    SessionKv() {
        this.plain = kv;
        this.sessions = new SessionMachine(plain, new HashCodec());
    }

    /**
     * Creates a state machine that keeps its state in {@code file}.
     *
     * @param executor null to run on the event loop
     */
    SessionKv(StateFile file, Executor executor) {
        this.plain = new DurableKv(kv, file, executor);
        this.sessions = new SessionMachine(plain, new HashCodec());
    }

    public SimKv kv() {
        return kv;
    }

    public SessionMachine sessions() {
        return sessions;
    }

    @Override
    public Object apply(EntryInfo entry, Bytes command) {
        return command.byteAt(0) == SESSION_COMMAND ? sessions.apply(entry, command) : plain.apply(entry, command);
    }

    @Override
    public Executor executor() {
        return sessions.executor();
    }

    @Override
    public DurableState durableState() {
        return sessions.durableState();
    }

    @Override
    public FrozenState freeze() {
        return sessions.freeze();
    }

    @Override
    public void clear() {
        sessions.clear();
    }

    @Override
    public Runnable load(InputStream in) throws IOException {
        return sessions.load(in);
    }

    /** Stores only the hash of a result, with a varying length, because no client reads these results. */
    private static final class HashCodec implements ResultCodec {
        @Override
        public Bytes encode(Object result) {
            int hash = result.hashCode();
            return Bytes.wrap(ByteBuffer.allocate(Integer.BYTES + (hash & 63))
                    .putInt(hash)
                    .array());
        }

        @Override
        public Object decode(Bytes encoded) {
            return encoded.asByteBuffer().getInt();
        }
    }
}
