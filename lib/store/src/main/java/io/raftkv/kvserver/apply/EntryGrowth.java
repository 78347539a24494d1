package io.raftkv.kvserver.apply;

/**
 * Limits the memory that the writes of one log entry take together. A short command can create a large value, such as COPY. The leader
 * notices only afterwards that its memory is full. Without this limit, an entry with hundreds of such commands would stop all replicas, again
 * after each restart.
 *
 * <p>Threads: the loop of the shard.
 */
final class EntryGrowth {
    /** The limit however little a single write may take. */
    private static final long MIN_BYTES = 8 << 20;

    /** The data may grow by so many bytes for each byte of the entry, because small values have a fixed cost. */
    private static final int BYTES_PER_BYTE = 16;

    private long most;
    private long ofLength;
    private long grown;

    /** Begins a write with this length. Writes with the same index belong to one entry. */
    void begin(boolean isFirst, int length) {
        if (isFirst) {
            ofLength = 0;
            grown = 0;
        }
        ofLength += (long) BYTES_PER_BYTE * length;
    }

    /** Sets the limit that the present write names. */
    void allow(long bytes) {
        most = Math.max(MIN_BYTES, bytes);
    }

    void add(long bytes) {
        grown += bytes;
    }

    /** Returns whether the rest of the entry must not take more memory. */
    boolean isTooFast() {
        return grown > most + ofLength;
    }
}
