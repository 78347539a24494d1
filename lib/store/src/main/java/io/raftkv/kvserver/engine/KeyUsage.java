package io.raftkv.kvserver.engine;

import java.util.Arrays;
import java.util.function.IntUnaryOperator;

/**
 * When and how often this server has seen each key of a shard in use. That is no part of the replicated state: otherwise each read would be a
 * write.
 *
 * <p>The table has buckets of {@value #WAYS} entries, which fill one cache line. It stores no keys, only 16 bits of their hash. A key
 * may lie in two buckets, so both are rarely full. Then they forget their least recently used key. A forgotten key counts as used together
 * with the oldest entry of its younger bucket. So a key may seem younger than it is, but not older, unless it has shared its entry with a deleted
 * key. If the table cannot grow, and has fewer entries than the shard has keys, the forgotten keys count as the oldest of all.
 *
 * <pre>
 * entry = u16 part of the hash | u40 time of the last use, in 16 ms | u8 frequency
 * </pre>
 *
 * <p>A free entry has the frequency 0, and a time that no forgotten key of its bucket exceeds.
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

    private boolean isTooSmall;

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
        isTooSmall = keys > entries.length;
    }

    private void halve() {
        long[] old = entries;
        entries = new long[old.length / 2];
        for (int from = 0; from < old.length; from++) {
            long entry = old[from];
            int place = placeOf((entry >>> TAG_SHIFT << TAG_SHIFT) + from / WAYS);
            if (rank(entry) > rank(entries[place])) {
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

    private int firstBucket(long hash) {
        return (int) hash * WAYS & entries.length - 1;
    }

    /** Each bucket follows from the other one and the entry, so {@link #halve} needs no keys. */
    private int secondBucket(long hash) {
        return firstBucket(hash ^ (hash >>> TAG_SHIFT) * 0x9E3779B1L);
    }

    /** Returns the place of the entry with this hash, or else a free one, or else that of the oldest one in its buckets. */
    private int placeOf(long hash) {
        int first = firstBucket(hash);
        int second = secondBucket(hash);
        int lowest = first;
        // In turns, so that the first free entry lies in the emptier bucket.
        for (int i = 0; i < 2 * WAYS; i++) {
            int place = (i % 2 == 0 ? first : second) + i / 2;
            if (belongs(entries[place], hash)) {
                return place;
            } else if (rank(entries[place]) < rank(entries[lowest])) {
                lowest = place;
            }
        }
        return lowest;
    }

    /** The entry with the lowest result is replaced first. */
    private static long rank(long entry) {
        return isFree(entry) ? -1 : timeMs(entry);
    }

    private long oldestMs(int bucket) {
        long oldest = Long.MAX_VALUE;
        for (int place = bucket; place < bucket + WAYS; place++) {
            oldest = Math.min(oldest, timeMs(entries[place]));
        }
        return oldest;
    }

    private static long entry(long hash, long timeMs, int frequency) {
        return hash >>> TAG_SHIFT << TAG_SHIFT | (timeMs >>> TIME_SHIFT & TIME_MASK) << Byte.SIZE | frequency;
    }

    /** Returns the entry of a key, or an estimate. */
    private long entryOf(int database, Key key) {
        long hash = hash(database, key);
        long entry = entries[placeOf(hash)];
        if (belongs(entry, hash)) {
            return entry;
        }
        return isTooSmall
                ? 0
                : entry(hash, Math.max(oldestMs(firstBucket(hash)), oldestMs(secondBucket(hash))), NEW_FREQUENCY);
    }

    private static boolean isFree(long entry) {
        return (entry & 0xff) == 0;
    }

    private static boolean belongs(long entry, long hash) {
        return entry >>> TAG_SHIFT == hash >>> TAG_SHIFT && !isFree(entry);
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
        entries[place] = entry(hash, nowMs, frequency);
    }

    void forget(int database, Key key) {
        long hash = hash(database, key);
        int place = placeOf(hash);
        if (belongs(entries[place], hash)) {
            entries[place] = entry(0, oldestMs(place / WAYS * WAYS), 0);
        }
    }

    /** Returns when a key was last used; 0 if it is among the oldest, and its time is not known. */
    public long lastUseMs(int database, Key key) {
        return timeMs(entryOf(database, key));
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
        return frequency(entryOf(database, key), nowMs);
    }
}
