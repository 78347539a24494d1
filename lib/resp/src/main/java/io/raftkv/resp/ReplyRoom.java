package io.raftkv.resp;

import io.raftkv.ledger.Account;
import io.raftkv.ledger.Claim;
import io.raftkv.ledger.Ledger;

/**
 * Reserves the heap for the large bulk strings that one {@link RespClient} receives.
 *
 * <p>Threads: the connection's loop.
 */
final class ReplyRoom {
    /** A shorter bulk string needs no reservation. */
    static final int LEAST_BYTES = 1 << 20;

    /** The bytes, and what the receiver decodes from them. */
    private static final int COPIES = 2;
    /** A refused reply is lost, and a worker must be able to empty the queue of a full server. So this part of the collector's room counts as free. */
    private static final int COLLECTOR_PART = 4;

    private final Account account;
    private final HeapClaim claim;
    private long heldBytes;

    ReplyRoom(Account account) {
        this.account = account;
        this.claim = new HeapClaim(account);
    }

    /** Takes the heap for a bulk string of the present reply, or continues to wait for it. */
    Claim.Outcome take(long length) {
        long bytes = COPIES * length;
        Ledger ledger = account.ledger();
        Claim.Outcome outcome = Claim.Outcome.GRANTED;
        synchronized (account) { // Other loops must not take the same room.
            if (bytes <= ledger.freeBytes() + (ledger.heapBytes() - ledger.capacity()) / COLLECTOR_PART) {
                claim.cancel();
                account.add(bytes);
            } else {
                outcome = claim.take(bytes, heldBytes);
            }
        }
        heldBytes += outcome == Claim.Outcome.GRANTED ? bytes : 0;
        return outcome;
    }

    /** Returns what stands for a refused bulk string. */
    RespValue refusal(long length) {
        return RespValue.error("REPLYDROPPED the command was executed once, but there is no memory for its reply: "
                + account.refusal(COPIES * length));
    }

    /** The reply was passed on, or the connection has ended. */
    void release() {
        claim.cancel();
        if (heldBytes > 0) {
            account.release(heldBytes);
            heldBytes = 0;
        }
    }
}
