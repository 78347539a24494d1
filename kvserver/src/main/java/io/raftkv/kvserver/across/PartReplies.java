package io.raftkv.kvserver.across;

import io.raftkv.ledger.Account;
import io.raftkv.ledger.Tab;
import io.raftkv.resp.RespValue;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the replies of the shards until a transaction ends. Each leader limits only its own reply, so their sum is limited here.
 *
 * <p>Threads: the loop of the connection.
 */
final class PartReplies {
    /** The sessions of this server may have the same replies, and the reply of the home is still to come. */
    private static final int FREE_PART = 4;

    /** The limit for the whole account. One transaction alone can reach it, because an arriving reply has two more copies. */
    private static final int SHARED_ROOMS = 3;

    /** These replies are never refused. */
    private static final int SMALL_BYTES = 1 << 20;

    private final Map<Integer, RespValue> byShard = new TreeMap<>();
    private final Account account;
    private final Tab counted;
    private final long leastRoom;
    private long bytes;

    /** @param leastRoom so many bytes are allowed also in a full server */
    PartReplies(Account account, long leastRoom) {
        this.account = account;
        this.counted = account.tab();
        this.leastRoom = leastRoom;
    }

    void add(int shard, RespValue reply) {
        byShard.put(shard, reply);
        bytes += reply.heapBytes();
        counted.follow(bytes);
    }

    /** Returns the error for a transaction that must not commit with these replies, or null. */
    @Nullable
    RespValue refusal() {
        if (bytes <= SMALL_BYTES) {
            return null;
        }
        long room = Math.max(leastRoom, account.ledger().lastingFreeBytes() / FREE_PART);
        return bytes <= room && account.usedBytes() <= SHARED_ROOMS * room
                ? null
                : RespValue.error("OOM the replies of the shards have " + bytes
                        + " bytes, and the heap has no room for them; nothing was changed");
    }

    /** Returns the reply for the client, and releases the memory. */
    RespValue merge(Plan plan) {
        RespValue merged = plan.merge(byShard);
        release();
        return merged;
    }

    void release() {
        byShard.clear();
        bytes = 0;
        counted.set(0);
    }
}
