package io.raftkv.raft.sim.clients;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.sim.world.StateFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/** A {@link SimKv} that keeps its keys in a file. Some instances run on an executor. */
final class DurableKv implements StateMachine, DurableState {
    private static final byte RECORD = 'r';
    private static final byte KEY = 'k';
    private static final Bytes TIME = Bytes.utf8("time");

    private final SimKv kv;
    private final StateFile file;
    private final Executor executor;
    private final Map<Bytes, Bytes> changes = new TreeMap<>();
    private boolean isClosed;

    /** @param executor null to run on the event loop */
    DurableKv(SimKv kv, StateFile file, Executor executor) {
        this.kv = kv;
        this.file = file;
        this.executor = executor;
    }

    private static Bytes prefixed(byte prefix, Bytes key) {
        ByteBuffer out = ByteBuffer.allocate(1 + key.length()).put(prefix);
        key.putTo(out);
        return Bytes.wrap(out.array());
    }

    @Override
    public Executor executor() {
        return executor;
    }

    @Override
    public DurableState durableState() {
        return this;
    }

    @Override
    public ResultCodec resultCodec() {
        return kv.resultCodec();
    }

    @Override
    public Object apply(EntryInfo entry, Bytes command) {
        if (isClosed) {
            throw new IllegalStateException("a command after the state was closed");
        }
        Object result = kv.apply(entry, command);
        note(KvCommand.decode(command).key());
        return result;
    }

    private void note(String key) {
        String value = kv.get(key);
        changes.put(prefixed(KEY, Bytes.utf8(key)), value == null ? Bytes.EMPTY : Bytes.utf8("=" + value));
    }

    private static Bytes time(long timeMs) {
        return Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(timeMs).array());
    }

    @Override
    public Map<Bytes, Bytes> records() throws IOException {
        Map<Bytes, Bytes> records = new HashMap<>();
        TreeMap<String, String> state = new TreeMap<>();
        Map<Bytes, Bytes> content = file.open();
        content.forEach((key, value) -> {
            if (key.byteAt(0) == RECORD) {
                records.put(key.slice(1, key.length()), value);
            } else if (key.byteAt(0) == KEY) {
                state.put(key.slice(1, key.length()).toUtf8(), value.toUtf8().substring(1));
            }
        });
        changes.clear();
        kv.replace(state, content.getOrDefault(TIME, time(0)).asByteBuffer().getLong());
        return records;
    }

    @Override
    public void commit(Map<Bytes, Bytes> changed) throws IOException {
        changed.forEach((key, value) -> changes.put(prefixed(RECORD, key), value));
        if (isClosed) {
            throw new IllegalStateException("a commit after the state was closed");
        }
        changes.put(TIME, time(kv.timeMs()));
        file.change(changes);
        changes.clear();
    }

    @Override
    public void sync() throws IOException {
        file.sync();
    }

    @Override
    public void close() {
        isClosed = true;
    }

    @Override
    public FrozenState freeze() {
        return kv.freeze();
    }

    @Override
    public void clear() {
        kv.clear();
        changes.clear();
        try {
            file.replace(Map.of());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Replaces the old state on disk at once. The new one has no records yet. */
    @Override
    public Runnable load(InputStream in) throws IOException {
        SimKv loaded = new SimKv();
        loaded.load(in).run();
        Map<Bytes, Bytes> all = new TreeMap<>();
        loaded.state().forEach((key, value) -> all.put(prefixed(KEY, Bytes.utf8(key)), Bytes.utf8("=" + value)));
        all.put(TIME, time(loaded.timeMs()));
        file.replace(all);
        return () -> kv.replace(new TreeMap<>(loaded.state()), loaded.timeMs());
    }
}
