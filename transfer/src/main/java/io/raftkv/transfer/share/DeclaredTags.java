package io.raftkv.transfer.share;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;

/**
 * The hash tags of the keys that scripts have named in KEYS during the last seconds. MONITOR does not say which script has made a call, so a
 * key counts as declared if it has one of these tags. Hash slots would not do: a busy application names all of them within seconds.
 *
 * <p>Threads: one.
 */
final class DeclaredTags {
    /** Longer than a script waits for a new leader. */
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private Set<Integer> newer = new HashSet<>();
    private Set<Integer> older = new HashSet<>();
    private long begunNanos = System.nanoTime();

    void add(byte[] key) {
        newer.add(tagOf(key));
    }

    boolean contain(byte[] key) {
        int tag = tagOf(key);
        return newer.contains(tag) || older.contains(tag);
    }

    void dropOld() {
        if (System.nanoTime() - begunNanos > KEPT_NANOS) {
            older = newer;
            newer = new HashSet<>();
            begunNanos = System.nanoTime();
        }
    }

    /** Returns a checksum of the part that decides the hash slot, because a key may be long. */
    private static int tagOf(byte[] key) {
        String text = new String(key, StandardCharsets.ISO_8859_1);
        int open = text.indexOf('{');
        int close = open < 0 ? -1 : text.indexOf('}', open + 1);
        boolean hasTag = close > open + 1;
        CRC32C sum = new CRC32C();
        sum.update(key, hasTag ? open + 1 : 0, hasTag ? close - open - 1 : key.length);
        return (int) sum.getValue();
    }
}
