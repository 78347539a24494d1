package io.raftkv.kvclient;

import io.raftkv.kvclient.OwnConnections.Loan;
import org.jspecify.annotations.Nullable;

/**
 * Holds the connection of one command across hash slots, or of all steps of one transaction. The server keeps the watched keys with the
 * connection. So a transaction that has lost a connection with watched keys must not be executed.
 *
 * <p>Threads: the client's event loop.
 */
final class AcrossLink {
    final OwnConnections connections;
    /** How long the connection stays open between two steps; {@link Long#MAX_VALUE} for no limit. */
    private final long maxPauseNanos;

    private @Nullable Loan loan;
    /** Whether a step has begun and not ended. The connection may then be between MULTI and EXEC. */
    private boolean isInStep;

    private boolean hasWatches;
    private boolean hasLostWatches;

    AcrossLink(OwnConnections connections, long maxPauseNanos) {
        this.connections = connections;
        this.maxPauseNanos = maxPauseNanos;
    }

    /** Returns the connection if it can take the next step; else null. */
    @Nullable
    Loan current() {
        if (loan != null && (isInStep || !loan.client.isOpen())) {
            drop();
        }
        return loan;
    }

    /** Returns whether keys were watched on a connection that is closed now. */
    boolean hasLostWatches() {
        return hasLostWatches;
    }

    /** Begins a step on the {@linkplain #current current} connection, or on a new one if there is none. */
    void begin(Loan used) {
        loan = used;
        isInStep = true;
        used.closeAfter(Long.MAX_VALUE);
    }

    /** Ends a step that has watched keys. The connection stays with this link. */
    void keep() {
        isInStep = false;
        hasWatches = true;
        if (loan != null) {
            loan.closeAfter(maxPauseNanos);
        } else {
            drop();
        }
    }

    /** Ends a step after which the server keeps nothing for the connection. */
    void finish() {
        isInStep = false;
        hasWatches = false;
        release();
    }

    /** Gives the connection back, or closes it if the server keeps something for it. */
    void release() {
        Loan last = loan;
        if (last == null || isInStep || hasWatches) {
            drop();
        } else {
            loan = null;
            last.giveBack();
        }
    }

    /** Closes the connection. */
    void drop() {
        Loan last = loan;
        hasLostWatches |= hasWatches;
        hasWatches = false;
        isInStep = false;
        loan = null;
        if (last != null) {
            last.close();
        }
    }
}
