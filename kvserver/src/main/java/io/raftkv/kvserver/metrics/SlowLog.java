package io.raftkv.kvserver.metrics;

import io.raftkv.protocol.PasswordArguments;
import io.raftkv.resp.ClientFields;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the last commands that took long, for SLOWLOG. The arguments are shortened, so that an entry has a few kilobytes at most.
 *
 * <p>Threads: any.
 */
public final class SlowLog {
    /** Redis's limits. */
    private static final int MAX_ARGS = 32;

    private static final int MAX_ARG_BYTES = 128;

    private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ArrayDeque<RespValue> entries = new ArrayDeque<>();
    /** When the present window began, and its number of entries. */
    private long windowNanos = System.nanoTime();

    private int inWindow;
    private long lastId;
    private volatile int maxLength = 128;
    private volatile long thresholdMicros = 10_000;

    /** Sets the threshold. A negative one switches the log off. */
    public void setThresholdMicros(long micros) {
        thresholdMicros = micros;
    }

    long thresholdNanos() {
        long micros = thresholdMicros;
        return micros < 0 ? Long.MAX_VALUE : TimeUnit.MICROSECONDS.toNanos(micros);
    }

    public synchronized void setMaxLength(int length) {
        maxLength = length;
        shorten();
    }

    private void shorten() {
        while (entries.size() > maxLength) {
            entries.removeLast();
        }
    }

    /**
     * Returns whether another entry is useful. Under overload nearly all commands are slow, and would replace each other within
     * milliseconds.
     */
    synchronized boolean hasRoom() {
        long now = System.nanoTime();
        if (now - windowNanos >= WINDOW_NANOS) {
            windowNanos = now;
            inWindow = 0;
        }
        boolean hasRoom = inWindow < maxLength;
        inWindow += hasRoom ? 1 : 0;
        return hasRoom;
    }

    synchronized void add(RespConnection connection, byte[][] args, long nanos) {
        String name = connection.name();
        entries.addFirst(RespValue.array(
                RespValue.integer(lastId++),
                RespValue.integer(System.currentTimeMillis() / 1_000),
                RespValue.integer(nanos / 1_000),
                RespValue.array(shown(PasswordArguments.hide(args))),
                RespValue.bulk(ClientFields.text(connection.remoteAddress())),
                RespValue.bulk(name == null ? "" : name)));
        shorten();
    }

    private static List<RespValue> shown(byte[][] args) {
        List<RespValue> shown = new ArrayList<>();
        int whole = args.length <= MAX_ARGS ? args.length : MAX_ARGS - 1;
        for (int i = 0; i < whole; i++) {
            byte[] arg = args[i];
            if (arg.length <= MAX_ARG_BYTES) {
                shown.add(RespValue.bulk(arg));
            } else {
                String more = "... (" + (arg.length - MAX_ARG_BYTES) + " more bytes)";
                byte[] bytes = Arrays.copyOf(arg, MAX_ARG_BYTES + more.length());
                System.arraycopy(more.getBytes(StandardCharsets.US_ASCII), 0, bytes, MAX_ARG_BYTES, more.length());
                shown.add(RespValue.bulk(bytes));
            }
        }
        if (whole < args.length) {
            shown.add(RespValue.bulk("... (" + (args.length - whole) + " more arguments)"));
        }
        return shown;
    }

    /** Returns the last entries, the newest first. */
    public synchronized List<RespValue> last(int most) {
        return entries.stream().limit(most).toList();
    }

    public synchronized int length() {
        return entries.size();
    }

    public synchronized void clear() {
        inWindow = 0;
        entries.clear();
    }
}
