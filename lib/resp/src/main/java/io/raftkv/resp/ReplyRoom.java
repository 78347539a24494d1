package io.raftkv.resp;

import io.raftkv.ledger.Account;
import io.raftkv.ledger.Claim;
import io.raftkv.ledger.Ledger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reserves heap before a {@link RespClient} reads a large bulk string.
 *
 * <p>Threads: the connection's loop.
 */
final class ReplyRoom implements ValueDecoder.Room {
    /** A shorter bulk string needs no reservation. */
    private static final int LEAST_BYTES = 1 << 20;

    /** The bytes, and what the receiver decodes from them. */
    private static final int COPIES = 2;
    /** A worker must be able to empty the queue of a full server. So this part of the collector's room counts as free. */
    private static final int COLLECTOR_PART = 4;

    private final Account account;
    private final HeapClaim claim;
    private final BooleanSupplier countsNextReply;
    private long heldBytes;
    /** Of the last bulk string; 0 unless it was refused. */
    private long refusedBytes;

    /** @param countsNextReply false if the sender of the command has reserved the memory. Messages always count */
    ReplyRoom(Account account, BooleanSupplier countsNextReply) {
        this.account = account;
        this.claim = new HeapClaim(account);
        this.countsNextReply = countsNextReply;
    }

    @Override
    public boolean take(long length, boolean isInMessage) {
        if (length < LEAST_BYTES || !(isInMessage || countsNextReply.getAsBoolean())) {
            return true;
        }
        long bytes = COPIES * length;
        Ledger ledger = account.ledger();
        Claim.Outcome outcome = Claim.Outcome.GRANTED;
        synchronized (account) { // Other loops must not take the same room.
            if (bytes <= ledger.freeBytes() + ledger.collectorBytes() / COLLECTOR_PART) {
                claim.cancel();
                account.add(bytes);
            } else {
                outcome = claim.take(bytes, heldBytes);
                claim.urge();
            }
        }
        heldBytes += outcome == Claim.Outcome.GRANTED ? bytes : 0;
        refusedBytes = outcome == Claim.Outcome.REFUSED ? bytes : 0;
        return outcome == Claim.Outcome.GRANTED;
    }

    @Override
    public @Nullable RespValue refusal() {
        return refusedBytes == 0
                ? null
                : RespValue.error("REPLYDROPPED the command was executed once, but there is no memory for its reply: "
                        + account.refusal(refusedBytes));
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
