package io.raftkv.raft.sim.clients;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.TreeMap;

/** A small key-value store. The result of a command is the previous state of its key. */
final class SimKv implements StateMachine {
    private TreeMap<String, String> state = new TreeMap<>();
    private long contentHash;
    private long lastTimeMs;

    @Override
    public Object apply(EntryInfo entry, Bytes command) {
        lastTimeMs = entry.logTimeMs();
        KvCommand request = KvCommand.decode(command);
        String before = state.get(request.key());
        put(request.key(), before, request.applyTo(before));
        return new Result(before);
    }

    @Override
    public ResultCodec resultCodec() {
        return new ResultCodec() {
            @Override
            public Bytes encode(Object result) {
                String before = ((Result) result).before();
                return Bytes.utf8(before == null ? "" : "=" + before);
            }

            @Override
            public Object decode(Bytes bytes) {
                return new Result(bytes.length() == 0 ? null : bytes.toUtf8().substring(1));
            }
        };
    }

    /** The result of a command. The record distinguishes a missing key from a missing result. */
    record Result(String before) {}

    String get(String key) {
        return state.get(key);
    }

    private void put(String key, String before, String after) {
        if (before != null) {
            contentHash -= hashOf(key, before);
        }
        if (after == null) {
            state.remove(key);
        } else {
            contentHash += hashOf(key, after);
            state.put(key, after);
        }
    }

    private static long hashOf(String key, String value) {
        long mixed = (key.hashCode() * 0x9E3779B97F4A7C15L ^ value.hashCode()) * 0xBF58476D1CE4E5B9L;
        return mixed ^ mixed >>> 31;
    }

    long hash() {
        return contentHash * 31 + lastTimeMs;
    }

    long timeMs() {
        return lastTimeMs;
    }

    TreeMap<String, String> state() {
        return state;
    }

    /** Replaces the whole state. */
    void replace(TreeMap<String, String> newState, long timeMs) {
        state = newState;
        lastTimeMs = timeMs;
        contentHash = 0;
        newState.forEach((key, value) -> contentHash += hashOf(key, value));
    }

    @Override
    public FrozenState freeze() {
        TreeMap<String, String> copy = new TreeMap<>(state);
        long timeMs = lastTimeMs;
        return new FrozenState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                DataOutputStream data = new DataOutputStream(out);
                data.writeLong(timeMs);
                data.writeInt(copy.size());
                for (Map.Entry<String, String> pair : copy.entrySet()) {
                    data.writeUTF(pair.getKey());
                    data.writeUTF(pair.getValue());
                }
                data.flush();
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void clear() {
        replace(new TreeMap<>(), 0);
    }

    @Override
    public Runnable load(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        long timeMs = data.readLong();
        TreeMap<String, String> loaded = new TreeMap<>();
        for (int i = data.readInt(); i > 0; i--) {
            loaded.put(data.readUTF(), data.readUTF());
        }
        return () -> replace(loaded, timeMs);
    }
}
