package io.raftkv.kvserver.apply;

import java.nio.ByteBuffer;

/**
 * Names a transaction across shards by the command that commits it at its home shard. The session executes one command with this number. So
 * any server can prevent the commit, by using the number first.
 *
 * @param group the Raft group of the home
 */
public record TransactionId(long group, long session, long sequence) {
    /** Of a transaction in one shard. */
    public static final TransactionId NONE = new TransactionId(0, 0, 0);

    static final int BYTES = 3 * Long.BYTES;

    static TransactionId read(ByteBuffer in) {
        return new TransactionId(in.getLong(), in.getLong(), in.getLong());
    }

    byte[] toBytes() {
        return ByteBuffer.allocate(BYTES)
                .putLong(group)
                .putLong(session)
                .putLong(sequence)
                .array();
    }
}
