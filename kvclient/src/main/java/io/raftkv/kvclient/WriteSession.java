package io.raftkv.kvclient;

import io.raftkv.client.WriteNumbers;
import io.raftkv.protocol.WrongShard;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A session with one shard, in which each write is executed once (docs/reference/protocol.md). The session numbers the writes. It also
 * acknowledges large replies, so that the shard does not have to keep them.
 *
 * <p>Threads: the client's event loop.
 */
final class WriteSession {
    /** The largest distance between the oldest number without a reply and the newest one that a server accepts. */
    static final int WINDOW = 1024;

    /** Bytes. A shard drops the replies that it keeps for other clients when all of them together take too much memory. */
    private static final int LARGE_BYTES = 1_000;

    private static final byte[] ONCE = KvAsync.bytes("RKV.ONCE");
    private static final byte[] SESSION = KvAsync.bytes("RKV.SESSION");
    private static final byte[] ACK = KvAsync.bytes("ACK");

    private final byte[] name;
    private final byte[] markedName;
    private final byte[] key;
    private final WriteNumbers numbers;
    /** The highest number whose reply may be large and was not acknowledged yet; else 0. */
    private long unacknowledged;

    /**
     * @param name the name that the server gave to this session
     * @param key a key of the shard
     */
    WriteSession(byte[] name, byte[] key) {
        this.name = name;
        this.markedName = ByteBuffer.allocate(1 + name.length)
                .put((byte) WrongShard.HANDLED)
                .put(name)
                .array();
        this.key = key;
        this.numbers = new WriteNumbers(WINDOW);
    }

    byte[] name() {
        return name;
    }

    byte[] key() {
        return key;
    }

    /** Returns whether the next write has to wait for the reply to the oldest one. */
    boolean isFull() {
        return numbers.isFull();
    }

    /** Returns the number of a new write. {@link #ended} has to follow. */
    long take() {
        return numbers.take();
    }

    /** Returns whether a reply is worth a request of its own to acknowledge it. */
    static boolean isLarge(RespValue reply) {
        return reply instanceof RespValue.Bulk bulk
                ? bulk.bytes().length > LARGE_BYTES
                : reply instanceof RespValue.Array;
    }

    /**
     * Frees a number whose write is never sent again.
     *
     * @param mayBeLarge whether the shard may keep a large reply for the number
     */
    void ended(long number, boolean mayBeLarge) {
        if (mayBeLarge) {
            unacknowledged = Math.max(unacknowledged, number);
        }
        numbers.end(number);
    }

    /** Returns whether the shard keeps a large reply that no later write has acknowledged. */
    boolean owesAcknowledgement() {
        return unacknowledged != 0;
    }

    /** Returns a request that acknowledges all replies so far; null while the reply to an earlier number is missing. */
    byte @Nullable [][] acknowledgement() {
        if (numbers.ackedBelow() <= unacknowledged) {
            return null;
        }
        unacknowledged = 0;
        return new byte[][] {SESSION, ACK, key, name, KvAsync.bytes(Long.toString(numbers.ackedBelow()))};
    }

    /**
     * Returns the request for a write. It also acknowledges the replies so far.
     *
     * @param writtenKey the first key of the write
     * @param canSplit whether all servers know {@link WrongShard}
     */
    byte[][] encode(long number, byte[] writtenKey, byte[][] write, boolean canSplit) {
        if (numbers.ackedBelow() > unacknowledged) {
            unacknowledged = 0;
        }
        return numbers.encode(number, write, ONCE, writtenKey, canSplit ? markedName : name);
    }
}
