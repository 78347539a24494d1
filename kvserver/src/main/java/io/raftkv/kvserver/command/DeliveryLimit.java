package io.raftkv.kvserver.command;

/**
 * Limits the entries in the reply of a command that also changes the stream, such as XREADGROUP. Every replica creates this reply, and the
 * client can ask for the rest.
 *
 * <p>Threads: one.
 */
final class DeliveryLimit {
    /** The limits before {@link Allowance#LEVEL}. */
    private static final int MAX_ENTRIES = 10_000;

    private static final int MAX_BYTES = 16 << 20;

    /** Counts for an entry, besides its bytes. */
    private static final int ENTRY_BYTES = 64;

    /** The part of the memory of the write that the reply may take. It exists several times, and the pending entries need memory too. */
    private static final int PART = 16;

    private final boolean isWhole;
    private final long maxBytes;
    private int entries;
    private long bytes;
    private boolean isReached;

    DeliveryLimit(Args args) {
        isWhole = args.isWhole();
        maxBytes = isWhole ? args.maxBytes(0) / PART : MAX_BYTES;
    }

    /** Counts an entry. Returns false if the reply must end before this entry. The first one always fits. */
    boolean allows(long length) {
        isReached |= entries > 0 && (!isWhole && entries == MAX_ENTRIES || bytes + length > maxBytes);
        if (isReached) {
            return false;
        }
        entries++;
        bytes += length + (isWhole ? ENTRY_BYTES : 0);
        return true;
    }

    /** Returns whether an entry did not fit. */
    boolean isReached() {
        return isReached;
    }
}
