package io.raftkv.transfer.archive;

import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.transfer.file.FileOutput;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;

/**
 * The state of one shard outside a server. It applies entries with the code of the servers, so sessions execute a repeated write once.
 *
 * <p>Threads: one.
 */
final class ShardReplay implements Closeable {
    private static final int TIDY_STEPS = 10_000;

    private final ShardStateMachine state;
    private final SessionMachine sessions;
    private long index;

    /** @param state empty, and without a loop */
    ShardReplay(ShardStateMachine state) {
        this.state = state;
        this.sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
    }

    /** Returns the index of the last entry that the state contains. */
    long index() {
        return index;
    }

    CommandLog log() {
        return state.log();
    }

    Engine engine() {
        return state.engine();
    }

    void load(Path snapshot, long lastIndex) throws IOException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(snapshot))) {
            sessions.load(in).run();
        }
        index = lastIndex;
        commit();
    }

    void save(Path snapshot) throws IOException {
        try (StateMachine.FrozenState frozen = sessions.freeze();
                OutputStream out = new BufferedOutputStream(FileOutput.open(snapshot))) {
            frozen.writeTo(out);
        }
    }

    /** Applies an entry, unless the state contains it. */
    void apply(CommittedEntry entry) throws IOException {
        if (entry.info().index() <= index) {
            return;
        } else if (entry.info().index() != index + 1) {
            throw new IOException("the archive lacks entry " + (index + 1) + " of shard " + shard());
        }
        entry.commands().forEach(command -> sessions.apply(entry.info(), command));
        index++;
        commit();
        if (state.difference() != null) {
            throw new IOException("the replay of shard " + shard() + " is not what the cluster had: "
                    + state.difference() + "; restore a time before "
                    + Instant.ofEpochMilli(entry.info().clusterTimeMs()));
        }
    }

    /** Executes the part of a transaction whose keys are locked. No entry may follow. */
    void complete(TransactionId id) throws IOException {
        sessions.apply(new EntryInfo(index + 1, 0, engine().lastTimeMs()), AcrossEntries.finish(id, true));
        commit();
    }

    private void commit() throws IOException {
        DurableState onDisk = sessions.durableState();
        if (onDisk != null) {
            onDisk.commit(Map.of());
        }
        state.tidy(TIDY_STEPS);
    }

    int shard() {
        return log().ownership().shard();
    }

    @Override
    public void close() {
        state.abandon();
    }
}
