package io.raftkv.cli.console;

import io.raftkv.transfer.TransferListener;

/**
 * Shows progress on standard error. On a terminal one line is updated. Otherwise each change prints a line, at most every two seconds.
 *
 * <p>Threads: one.
 */
public final class ProgressLine implements TransferListener.Progress {
    private static final long PAUSE_NANOS = 2_000_000_000L;

    private final Console console;
    private final boolean oneLine;
    private String shown = "";
    private long shownNanos = System.nanoTime();

    public ProgressLine(Console console) {
        this.console = console;
        this.oneLine = console.interactive();
    }

    /** Returns whether nothing was shown yet. */
    public boolean isEmpty() {
        return shown.isEmpty();
    }

    @Override
    public void show(String text) {
        if (text.equals(shown)) {
            return;
        }
        if (oneLine) {
            // A line that reaches the last column would wrap.
            int room = (console.columns() == 0 ? 80 : console.columns()) - 1;
            String line = text.length() <= room ? text : text.substring(0, Math.max(0, room - 3)) + "...";
            console.err().print("\r" + line + " ".repeat(Math.max(0, Math.min(shown.length(), room) - line.length())));
            console.err().flush();
        } else if (System.nanoTime() - shownNanos < PAUSE_NANOS) {
            return;
        } else {
            console.err().println(text);
        }
        shown = text;
        shownNanos = System.nanoTime();
    }

    @Override
    public void end() {
        if (oneLine && !shown.isEmpty()) {
            console.err().println();
            shown = "";
        }
    }
}
