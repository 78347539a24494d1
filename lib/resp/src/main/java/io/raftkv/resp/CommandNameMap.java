package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps command names to values and ignores case. A look-up takes the bytes of the request and allocates nothing. Uses
 * open addressing over lower-case names.
 *
 * <p>Threads: filled by one thread, then read by any.
 */
public final class CommandNameMap<V> {
    private final SortedMap<String, V> sorted = new TreeMap<>();
    private byte[] @Nullable [] names = new byte[16][];
    private @Nullable Object[] values = new Object[16];

    /** Adds a value, or replaces the one with the same name. */
    public void put(String name, V value) {
        String lower = name.toLowerCase(Locale.ROOT);
        boolean isNew = sorted.put(lower, value) == null;
        int capacity = Integer.highestOneBit(sorted.size() * 4) * 2;
        if (isNew && capacity == names.length) {
            insert(lower, value);
            return;
        }
        names = new byte[capacity][];
        values = new Object[capacity];
        sorted.forEach(this::insert);
    }

    private void insert(String name, V value) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        int at = hash(bytes) & (names.length - 1);
        while (names[at] != null) {
            at = (at + 1) & (names.length - 1);
        }
        names[at] = bytes;
        values[at] = value;
    }

    /** Returns the value with this name, or null. */
    @SuppressWarnings("unchecked")
    public @Nullable V get(byte[] name) {
        int mask = names.length - 1;
        for (int at = hash(name) & mask; ; at = (at + 1) & mask) {
            byte[] candidate = names[at];
            if (candidate == null) {
                return null;
            }
            if (matches(candidate, name)) {
                return (V) values[at];
            }
        }
    }

    /** Returns all values, ordered by name. */
    Collection<V> all() {
        return sorted.values();
    }

    private static boolean matches(byte[] lower, byte[] name) {
        if (lower.length != name.length) {
            return false;
        }
        for (int i = 0; i < lower.length; i++) {
            if (lower[i] != fold(name[i])) {
                return false;
            }
        }
        return true;
    }

    private static int hash(byte[] name) {
        int hash = name.length;
        for (byte b : name) {
            hash = hash * 31 + fold(b);
        }
        return hash ^ hash >>> 15;
    }

    private static byte fold(byte b) {
        return b >= 'A' && b <= 'Z' ? (byte) (b + 32) : b;
    }
}
