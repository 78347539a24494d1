package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;

/**
 * Counts the entries in the reply of a command that also changes the stream, such as XREADGROUP. Every replica creates this reply.
 *
 * <p>A write that would need too much memory is refused or undone. So the reply ends early only if neither is possible: in a single
 * command that has changed another stream already, and before {@link Feature#WHOLE_WRITES}. The client can ask for the rest.
 *
 * <p>Threads: one.
 */
final class DeliveryLimit {
    /** The memory for an entry besides its fields: in the reply, and as a pending entry. */
    static final int ENTRY_BYTES = 128;

    /** The limits before {@link Feature#WHOLE_WRITES}. */
    private static final int MAX_ENTRIES = 10_000;

    private static final int MAX_BYTES = 16 << 20;

    /** The part of the memory of the write that the reply may take when nothing else guards the memory. */
    private static final int PART = 16;

    private final View view;
    private final boolean isWhole;
    /** Whether the meter of the write counts the encoded reply itself. */
    private final boolean metersCopies;

    private final long maxBytes;
    private int entries;
    private long bytes;
    private boolean isReached;

    DeliveryLimit(View view, Args args) {
        this.view = view;
        isWhole = args.isWhole();
        metersCopies = args.has(Feature.KEPT_RESULTS);
        maxBytes = isWhole ? args.maxBytes(0) / PART : MAX_BYTES;
    }

    /** Counts an entry. Returns false if the reply must end before this entry. The first one always fits. */
    boolean allows(long length) {
        long more = isWhole ? ENTRY_BYTES + 2 * length : length; // The reply exists as objects, and encoded.
        view.allocate(metersCopies ? more - length : more, length);
        isReached |=
                entries > 0 && !view.isGuarded() && (!isWhole && entries == MAX_ENTRIES || bytes + more > maxBytes);
        if (isReached) {
            return false;
        }
        entries++;
        bytes += more;
        return true;
    }

    /** Returns whether an entry did not fit. */
    boolean isReached() {
        return isReached;
    }
}
