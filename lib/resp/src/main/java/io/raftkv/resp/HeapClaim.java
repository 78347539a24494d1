package io.raftkv.resp;

import io.raftkv.ledger.Account;
import io.raftkv.ledger.Claim;
import org.jspecify.annotations.Nullable;

/**
 * Takes heap for the requests or the replies of one connection, which wait for it one at a time.
 *
 * <p>Threads: the connection's loop.
 */
final class HeapClaim {
    private final Account account;
    /** Null unless the last outcome was {@code WAITING}. */
    private @Nullable Claim claim;

    HeapClaim(Account account) {
        this.account = account;
    }

    /** Takes the bytes beside those that the same work holds, or continues to wait for them. */
    Claim.Outcome take(long bytes, long heldBytes) {
        if (claim != null && claim.bytes() != bytes) {
            cancel();
        }
        if (claim == null && account.tryTake(bytes)) {
            return Claim.Outcome.GRANTED;
        }
        long now = System.nanoTime();
        Claim waiting = claim == null ? account.claim(bytes, heldBytes, now) : claim;
        Claim.Outcome outcome = waiting.poll(now);
        claim = outcome == Claim.Outcome.WAITING ? waiting : null;
        return outcome;
    }

    /** See {@link Claim#urge}. Has no effect unless the work waits. */
    void urge() {
        if (claim != null) {
            claim.urge();
        }
    }

    void cancel() {
        if (claim != null) {
            claim.cancel();
            claim = null;
        }
    }
}
