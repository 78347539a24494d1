package io.raftkv.raft.core;

import io.raftkv.raft.Bytes;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * An entry of a group's log. The leader encodes the body once; cache, frames and log files contain the same bytes.
 * Index and term are not in the body, because it is built before they are known.
 *
 * <pre>body: u8 version = 1 | u8 type | u16 flags = 0 | u64 log time, ms | u64 cluster time, ms | payload</pre>
 *
 * @param crc CRC32C of the body, computed where the body was built and checked wherever it is read
 */
public record Entry(long index, long term, Bytes body, int crc) {
    public static final int HEADER_BYTES = 20;
    private static final int TIME_AT = 4;
    private static final int CLUSTER_TIME_AT = 12;
    private static final byte VERSION = 1;

    public Entry {
        if (index < 1 || term < 1) {
            throw new IllegalArgumentException("no entry has index " + index + " and term " + term);
        }
        if (body.length() < HEADER_BYTES) {
            throw new IllegalArgumentException("entry " + index + " has a body of " + body.length() + " bytes");
        }
    }

    /** The kind of the payload. Files and frames contain its number. */
    public enum Type {
        /** Empty; the first entry of a leader (Raft §6.4). */
        NO_OP,
        /** A batch of commands, see {@link CommandBatch}. */
        COMMANDS,
        /** An encoded {@link io.raftkv.raft.Configuration}, see {@link ConfigurationCodec}. */
        CONFIGURATION;

        private static final Type[] VALUES = values();
    }

    /** Returns the body of an entry. */
    public static Bytes encodeBody(Type type, long timeMs, long clusterTimeMs, Bytes payload) {
        ByteBuffer body = ByteBuffer.allocate(HEADER_BYTES + payload.length());
        putHeader(body, type, timeMs, clusterTimeMs);
        payload.putTo(body);
        return Bytes.wrap(body.array());
    }

    static void putHeader(ByteBuffer body, Type type, long timeMs, long clusterTimeMs) {
        body.put(VERSION)
                .put((byte) type.ordinal())
                .putShort((short) 0)
                .putLong(timeMs)
                .putLong(clusterTimeMs);
    }

    public static Entry of(long index, long term, Bytes body) {
        return new Entry(index, term, body, crcOf(body));
    }

    public static int crcOf(Bytes body) {
        CRC32C crc = new CRC32C();
        body.updateCrc(crc);
        return (int) crc.getValue();
    }

    /** Returns whether this release supports the version and the type. */
    public boolean isReadable() {
        return body.byteAt(0) == VERSION && (body.byteAt(1) & 0xff) < Type.VALUES.length;
    }

    public Type type() {
        return Type.VALUES[body.byteAt(1)];
    }

    /** Returns the log time. */
    public long timeMs() {
        return longAt(TIME_AT);
    }

    public long clusterTimeMs() {
        return longAt(CLUSTER_TIME_AT);
    }

    private long longAt(int at) {
        long value = 0;
        for (int i = at; i < at + Long.BYTES; i++) {
            value = value << 8 | body.byteAt(i) & 0xff;
        }
        return value;
    }

    public Bytes payload() {
        return body.slice(HEADER_BYTES, body.length());
    }

    public int bytes() {
        return body.length();
    }

    @Override
    public String toString() {
        return index + "/" + term + ":" + (isReadable() ? type() : "?") + "(" + body.length() + ")";
    }
}
