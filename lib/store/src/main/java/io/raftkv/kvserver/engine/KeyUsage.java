package io.raftkv.kvserver.engine;

import java.util.Arrays;
import java.util.function.IntUnaryOperator;

/**
 * When and how often this server has seen each key of a shard in use. That is no part of the replicated state: otherwise each read would be a
 * write.
 *
 * <p>The table has buckets of {@value #WAYS} entries, which fill one cache line. It stores no keys, only 16 bits of their hash. A full bucket
 * forgets its least recently used key. So a key may seem younger than it is, but never older.
 *
 * <pre>
 * entry = u16 part of the hash | u40 time of the last use, in 16 ms | u8 frequency
 * </pre>
 *
 * <p>Threads: the loop of the shard; {@link #heapBytes} any.
 */
public final class KeyUsage {
    private static final int WAYS = 8;
    private static final int TIME_SHIFT = 4;
    private static final long TIME_MASK = (1L << 40) - 1;
    private static final int TAG_SHIFT = 48;
    private static final int MIN_ENTRIES = 1 << 10;
    /** With more entries for each key, the table shrinks. */
    private static final int SPARSE = 8;

    // The frequency is logarithmic, and falls with time. The numbers are the defaults of Redis.
    private static final int NEW_FREQUENCY = 5;
    private static final int MAX_FREQUENCY = 255;
    private static final int LOG_FACTOR = 10;
    private static final long DECAY_MS = 60_000;

    private final int maxEntries;
    private final IntUnaryOperator random;
    private long[] entries = new long[MIN_ENTRIES];
    private volatile long heapBytes = (long) MIN_ENTRIES * Long.BYTES;
    /** Since when this server has seen all reads. */
    private long completeSinceMs;
    /** The latest use of a key that a full bucket has forgotten. */
    private long forgottenUntilMs;

    /** Gives the table to a read that asks for it. */
    public interface Source {
        /** Returns the table. The first call creates it. */
        KeyUsage usage();

        /** Returns whether a database is evicted by frequency. */
        boolean isByFrequency(int database);
    }

    /**
     * @param maxBytes the table grows no further
     * @param random returns a number from 0 to below its argument
     */
    public KeyUsage(long nowMs, long maxBytes, IntUnaryOperator random) {
        this.random = random;
        this.completeSinceMs = nowMs;
        this.maxEntries = (int) Math.min(1 << 27, maxBytes / Long.BYTES);
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** Returns the most memory that a table keeps after {@link #resizeFor}. */
    public static long maxBytesFor(long keys) {
        return Math.max(MIN_ENTRIES, SPARSE * (keys + 1)) * Long.BYTES;
    }

    /** Adapts the table to so many keys. Each half of a larger table begins as a copy; the entries in the wrong half age and are replaced. */
    public void resizeFor(long keys) {
        while (keys < entries.length / SPARSE && entries.length > MIN_ENTRIES) {
            halve();
        }
        while (keys > entries.length / 4 * 3L && 2 * entries.length <= maxEntries) {
            int half = entries.length;
            entries = Arrays.copyOf(entries, 2 * half);
            System.arraycopy(entries, 0, entries, half, half);
        }
        heapBytes = (long) entries.length * Long.BYTES;
    }

    private void halve() {
        long[] old = entries;
        entries = new long[old.length / 2];
        for (int from = 0; from < old.length; from++) {
            long entry = old[from];
            int place = placeOf((entry >>> TAG_SHIFT << TAG_SHIFT) + from / WAYS);
            if (timeMs(entry) > timeMs(entries[place])) {
                entry = entries[place];
                entries[place] = old[from];
            }
            forgottenUntilMs = Math.max(forgottenUntilMs, timeMs(entry));
        }
    }

    /** Notes that another server has served the reads until now. */
    public void missedReadsUntil(long nowMs) {
        completeSinceMs = nowMs;
    }

    private static long hash(int database, Key key) {
        long mixed = (key.position() + database) * 0x9E3779B97F4A7C15L;
        return mixed ^ mixed >>> 32;
    }

    private static long timeMs(long entry) {
        return (entry >>> Byte.SIZE & TIME_MASK) << TIME_SHIFT;
    }

    /** Returns the place of the entry with this hash, or else that of the oldest one in its bucket. */
    private int placeOf(long hash) {
        int first = (int) hash * WAYS & entries.length - 1;
        int oldest = first;
        for (int place = first; place < first + WAYS; place++) {
            if (belongs(entries[place], hash)) {
                return place;
            } else if (timeMs(entries[place]) < timeMs(entries[oldest])) {
                oldest = place;
            }
        }
        return oldest;
    }

    private static boolean belongs(long entry, long hash) {
        return entry != 0 && entry >>> TAG_SHIFT == hash >>> TAG_SHIFT;
    }

    private static int frequency(long entry, long nowMs) {
        return (int) Math.max(0, (entry & 0xff) - Math.max(0, nowMs / DECAY_MS - timeMs(entry) / DECAY_MS));
    }

    void use(int database, Key key, long nowMs) {
        long hash = hash(database, key);
        int place = placeOf(hash);
        int frequency = NEW_FREQUENCY;
        if (belongs(entries[place], hash)) {
            frequency = frequency(entries[place], nowMs);
            int above = frequency - NEW_FREQUENCY;
            frequency +=
                    frequency < MAX_FREQUENCY && (above <= 0 || random.applyAsInt(above * LOG_FACTOR + 1) == 0) ? 1 : 0;
        } else {
            forgottenUntilMs = Math.max(forgottenUntilMs, timeMs(entries[place]));
        }
        entries[place] = hash >>> TAG_SHIFT << TAG_SHIFT | (nowMs >>> TIME_SHIFT & TIME_MASK) << Byte.SIZE | frequency;
    }

    void forget(int database, Key key) {
        long hash = hash(database, key);
        int place = placeOf(hash);
        entries[place] = belongs(entries[place], hash) ? 0 : entries[place];
    }

    /** Returns when a key was last used, or 0 if that was before the other keys of its bucket. */
    public long lastUseMs(int database, Key key) {
        long hash = hash(database, key);
        long entry = entries[placeOf(hash)];
        return belongs(entry, hash) ? timeMs(entry) : 0;
    }

    /** Returns for how long a key has certainly not been used. */
    public long idleMs(int database, Key key, long nowMs) {
        long hash = hash(database, key);
        long entry = entries[placeOf(hash)];
        long usedMs = belongs(entry, hash) ? timeMs(entry) : forgottenUntilMs;
        return Math.max(0, nowMs - Math.max(usedMs, completeSinceMs));
    }

    /** Returns the frequency of a key, from 0 to {@value #MAX_FREQUENCY}. */
    public int frequency(int database, Key key, long nowMs) {
        long hash = hash(database, key);
        long entry = entries[placeOf(hash)];
        return belongs(entry, hash) ? frequency(entry, nowMs) : 0;
    }
}
