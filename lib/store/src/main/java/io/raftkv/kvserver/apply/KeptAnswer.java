package io.raftkv.kvserver.apply;

import io.raftkv.raft.Bytes;
import io.raftkv.resp.PackedItems;
import io.raftkv.resp.RespValue;

/**
 * The large reply to a repeated write, as its session keeps it. All replicas apply the repetition, and their heaps may have filled since the
 * write. So only the server that sends the reply decodes it, when it has room.
 *
 * <p>Threads: any; immutable.
 */
public record KeptAnswer(Bytes encoded) {
    /** Clients and servers repeat a write of a session after this code. */
    public static final RespValue NO_HEAP = RespValue.error(
            "UNKNOWN the write was executed, but the server has no heap for its reply now; repeat it in its session");

    static final int LEAST_BYTES = 1 << 20;

    /** The objects, and one encoding at a time: the input of the decoder, and later the bytes for another server. */
    private static final int COPIES = 2;

    /** Returns the reply, or {@link #NO_HEAP}. */
    public RespValue decodeWithin(long freeBytes) {
        return freeBytes / COPIES < encoded.length() ? NO_HEAP : PackedItems.decode(encoded.toArray());
    }
}
