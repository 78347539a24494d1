package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.HeapTurn;
import io.raftkv.ledger.Ledger;
import io.raftkv.resp.PackedItems;
import io.raftkv.resp.RespValue;
import java.time.Duration;

/**
 * The memory of one long read. Its objects can take many times the bytes of its reply. Beyond the largest reply, it takes the {@link HeapTurn},
 * and may then use the free heap.
 *
 * <p>Threads: that of the long reads.
 */
final class ReadRoom implements AutoCloseable {
    /** The write that has the turn may itself wait for the end of this read. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /** A reply may stay in objects if they exceed its reservation by at most this part of the largest reply. */
    private static final int PART_FOR_OBJECTS = 16;

    /** As objects, all waiting replies of a port can take so many times the largest reply. */
    private static final int WAITING_REPLIES = 10;

    private final Ledger ledger;
    private final long replyBytes;
    /** 0 until the read has asked for more. It asks once, so the read itself has no more room than the search for its size. */
    private long roomBytes;

    private boolean hasTurn;
    private boolean hasManyObjects;

    ReadRoom(Ledger ledger, long replyBytes) {
        this.ledger = ledger;
        this.replyBytes = replyBytes;
    }

    /** Limits the next read of the view, which has reserved so many bytes for its reply. */
    void guard(View view, long reservedBytes) {
        view.limitMemory(Math.min(replyBytes, reservedBytes + replyBytes / PART_FOR_OBJECTS), this::extend);
    }

    private long extend(long neededBytes) {
        hasManyObjects = true;
        if (neededBytes <= replyBytes) {
            return replyBytes;
        } else if (roomBytes == 0) {
            hasTurn = HeapTurn.tryTake(PATIENCE);
            roomBytes = replyBytes + (hasTurn ? Math.max(0, ledger.freeBytes()) : 0);
        }
        if (neededBytes > roomBytes) {
            throw new LimitException("OOM the read needs more than " + Ledger.text(roomBytes) + " of the heap"
                    + (hasTurn
                            ? "; read less at once, or give the servers a larger heap (-Xmx)"
                            : ", and a long write uses the rest now"));
        }
        return roomBytes;
    }

    /** Returns a reply in a form that may wait for its connection. Packing doubles the time of a read, so it needs a reason. */
    RespValue keep(RespValue reply) {
        boolean mayPileUp = hasManyObjects && ledger.freeBytes() < WAITING_REPLIES * replyBytes;
        return hasTurn || mayPileUp ? PackedItems.pack(reply) : reply;
    }

    @Override
    public void close() {
        if (hasTurn) {
            hasTurn = false;
            HeapTurn.release();
        }
    }
}
