package io.raftkv.lua;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A string of Lua: immutable bytes.
 *
 * <p>Threads: all.
 */
public final class LuaString implements Comparable<LuaString> {
    static final LuaString EMPTY = constant("");

    /** About the bytes of a string that contains a number. */
    static final int SHORT_BYTES = 56;

    /** Values of {@link #mark}. Runs may share a foreign string, so it has no mark and counts for each reference. */
    private static final byte FOREIGN = -1;

    private static final byte CONSTANT = -2;
    private static final byte OWNED = 0;

    /**
     * Differs in each process, so that nobody can prepare strings with equal hashes. No result depends on a hash, because
     * tables keep the order of insertion.
     */
    private static final long SEED = ThreadLocalRandom.current().nextLong() | 1;

    final byte[] bytes;
    private int hash;
    /** For a string that one run owns, the mark of the last {@link Census} that found it. */
    private byte mark;

    /** Keeps the array, which must not change afterwards. */
    public LuaString(byte[] bytes) {
        this(bytes, FOREIGN);
    }

    private LuaString(byte[] bytes, byte mark) {
        this.bytes = bytes;
        this.mark = mark;
    }

    /** Returns a string that only one run uses. Keeps the array. */
    static LuaString owned(byte[] bytes) {
        return new LuaString(bytes, OWNED);
    }

    static LuaString owned(String text) {
        return owned(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a string for a static field. Its bytes count for no run. */
    public static LuaString constant(String text) {
        return new LuaString(text.getBytes(StandardCharsets.UTF_8), CONSTANT);
    }

    /** Makes this string a constant, before several runs can see it. */
    void share() {
        mark = CONSTANT;
    }

    /** Returns whether the count with this mark must add the string. */
    boolean countsFor(byte census) {
        if (mark < OWNED || mark == census) {
            return mark == FOREIGN;
        }
        mark = census;
        return true;
    }

    /** Returns the string with the UTF-8 bytes of a text. */
    public static LuaString of(String text) {
        return new LuaString(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the bytes without a copy. The caller must not change them. */
    public byte[] bytes() {
        return bytes;
    }

    /** Returns the number of bytes. */
    public int length() {
        return bytes.length;
    }

    @Override
    public int hashCode() {
        int h = hash;
        if (h == 0) {
            long mixed = SEED;
            int i = 0;
            for (; i <= bytes.length - Long.BYTES; i += Long.BYTES) {
                mixed = fold(mixed ^ Bytes.word(bytes, i));
            }
            long rest = 1;
            for (; i < bytes.length; i++) {
                rest = rest << 8 | bytes[i] & 0xff;
            }
            h = mix(fold(mixed ^ rest)) | Integer.MIN_VALUE;
            hash = h;
        }
        return h;
    }

    /** With both halves of the product, the effect of each bit depends on the seed. So the next word cannot undo it. */
    private static long fold(long bits) {
        return bits * SEED ^ Math.multiplyHigh(bits, SEED);
    }

    /** Returns the hash of a number or another value, with the seed of this process. */
    static int mix(long bits) {
        long mixed = (bits ^ SEED) * 0x9E3779B97F4A7C15L;
        return (int) ((mixed ^ (mixed >>> 29)) * SEED >>> 32);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other
                || (other instanceof LuaString that
                        && bytes.length == that.bytes.length
                        && hashCode() == that.hashCode()
                        && Arrays.equals(bytes, that.bytes));
    }

    /** Compares unsigned bytes, as strcoll does in the C locale. */
    @Override
    public int compareTo(LuaString other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    /** Returns the text of the UTF-8 bytes. */
    @Override
    public String toString() {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
