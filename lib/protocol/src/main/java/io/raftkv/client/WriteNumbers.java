package io.raftkv.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Numbers the writes of one client. A server recognizes a repeated write by its number and returns the first result instead of
 * executing the write again (Raft §6.3). Each write also acknowledges results: the server may drop those below {@code ackedBelow}.
 *
 * <p>Threads: the client's event loop.
 */
public final class WriteNumbers {
    /** Whether each number in {@code [ackedBelow, next)} has ended. The index is the number modulo the length. */
    private final boolean[] ended;

    private long next = 1;
    /** {@code ackedBelow <= next <= ackedBelow + window}. */
    private long ackedBelow = 1;

    /** @param window the largest distance between the oldest number in use and the next one; a power of two */
    public WriteNumbers(int window) {
        this.ended = new boolean[window];
    }

    /** Returns whether the next write has to wait until the oldest one has ended. */
    public boolean isFull() {
        return next - ackedBelow >= ended.length;
    }

    /** Returns a new number. Must not be called while {@link #isFull} is true. {@link #end} has to follow for each number. */
    public long take() {
        return next++;
    }

    /** Frees a number whose write is never sent again. */
    public void end(long number) {
        ended[index(number)] = true;
        while (ackedBelow < next && ended[index(ackedBelow)]) {
            ended[index(ackedBelow++)] = false;
        }
    }

    /** Returns the oldest number in use. The results of all numbers below it have arrived. */
    public long ackedBelow() {
        return ackedBelow;
    }

    /** Returns the request {@code head... number ackedBelow write...}. */
    public byte[][] encode(long number, byte[][] write, byte[]... head) {
        byte[][] words = Arrays.copyOf(head, head.length + 2 + write.length);
        words[head.length] = ascii(number);
        words[head.length + 1] = ascii(ackedBelow);
        System.arraycopy(write, 0, words, head.length + 2, write.length);
        return words;
    }

    private int index(long number) {
        return (int) (number & ended.length - 1);
    }

    private static byte[] ascii(long number) {
        return Long.toString(number).getBytes(StandardCharsets.ISO_8859_1);
    }
}
