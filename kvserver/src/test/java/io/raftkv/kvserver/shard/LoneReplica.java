package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.StateMachine.FrozenState;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionReply;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;

/** The replicated state of a shard, without Raft. */
public final class LoneReplica {
    /** The log that a release has recorded with this class. */
    public static final String FILE = "shard-log.gz";

    private final ShardStateMachine shard = new ShardStateMachine(null);
    private final SessionMachine machine = new SessionMachine(shard, AnswerCodec.INSTANCE);
    private long index;

    public Engine engine() {
        return shard.engine();
    }

    public CommandLog log() {
        return shard.log();
    }

    /** Applies a command as the next entry. Returns the reply as sessions store it; no bytes if there is none. */
    public byte[] apply(long timeMs, Bytes command) {
        Object result = machine.apply(new EntryInfo(++index, timeMs, timeMs), command);
        Object reply = result instanceof SessionReply ofSession ? ofSession.result() : result;
        return reply == null ? new byte[0] : AnswerCodec.INSTANCE.encode(reply).toArray();
    }

    public byte[] snapshot() throws IOException {
        try (FrozenState frozen = machine.freeze()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            frozen.writeTo(out);
            return out.toByteArray();
        }
    }

    void load(byte[] snapshot) throws IOException {
        machine.load(new ByteArrayInputStream(snapshot)).run();
    }
}
