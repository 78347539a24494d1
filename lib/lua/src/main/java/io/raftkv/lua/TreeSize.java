package io.raftkv.lua;

import java.util.function.LongConsumer;

/**
 * Estimates the memory of the compiler: the syntax trees of the functions that have begun, and the code of those that have ended.
 *
 * <p>Threads: one at a time.
 */
final class TreeSize {
    private static final long GRAIN_BYTES = 256 << 10;

    private final LongConsumer receiver;
    private long tokens;
    private long codeBytes;
    private long reportedBytes;

    TreeSize(LongConsumer receiver) {
        this.receiver = receiver;
    }

    void addToken() {
        long bytes = ++tokens * LuaScript.TOKEN_BYTES + codeBytes;
        if (bytes > reportedBytes + GRAIN_BYTES) {
            reportedBytes = bytes;
            receiver.accept(bytes);
        }
    }

    long peakBytes() {
        return reportedBytes;
    }

    long tokens() {
        return tokens;
    }

    /** A function has ended. Its code replaces its tree, which began after so many tokens. */
    void replace(long tokensBefore, Prototype code) {
        tokens = tokensBefore;
        codeBytes += code.ownHeapBytes();
    }
}
