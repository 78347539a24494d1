package io.raftkv.transfer;

import io.raftkv.transfer.text.Units;
import java.util.Locale;

/** Shows how much of a transfer is done, its rate, and the remaining time. */
public final class TransferProgress implements AutoCloseable {
    private static final int BAR = 20;
    private static final long PAUSE_NANOS = 100_000_000;

    private final TransferListener.Progress line;
    private final String what;
    private final long startNanos = System.nanoTime();
    private long shownNanos = startNanos;

    /** @param what names the transfer, such as {@code checking dump.rdb} */
    public TransferProgress(TransferListener listener, String what) {
        this.line = listener.progress();
        this.what = what;
    }

    /**
     * Shows a state.
     *
     * @param part from 0 to 1
     */
    public void show(double part, long bytes) {
        long now = System.nanoTime();
        if (now - shownNanos < PAUSE_NANOS && part < 1) {
            return;
        }
        shownNanos = now;
        double seconds = Math.max(0.001, (now - startNanos) / 1e9);
        double done = Math.max(0, Math.min(1, part));
        int bar = (int) (BAR * done);
        line.show(String.format(
                Locale.ROOT,
                "%s [%s%s] %d %%, %s, %s/s%s",
                what,
                "#".repeat(bar),
                ".".repeat(BAR - bar),
                (int) (100 * done),
                Units.bytes(bytes),
                Units.bytes(bytes / seconds),
                done > 0.01 && done < 1 ? ", " + duration(seconds * (1 - done) / done) + " left" : ""));
    }

    private static String duration(double seconds) {
        long whole = (long) Math.ceil(seconds);
        return whole < 120 ? whole + " s" : whole < 7_200 ? whole / 60 + " min" : whole / 3_600 + " h";
    }

    /** Ends the line, before a message follows. */
    public void end() {
        line.end();
    }

    @Override
    public void close() {
        end();
    }
}
