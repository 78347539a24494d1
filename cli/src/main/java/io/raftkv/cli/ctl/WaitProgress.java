package io.raftkv.cli.ctl;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ProgressLine;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.MigrationProgress;
import io.raftkv.overview.ReplicaStatus;
import io.raftkv.overview.ShardList;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Shows on standard error how many shards are ready.
 *
 * <p>Threads: one.
 */
final class WaitProgress implements AutoCloseable {
    private static final int BAR = 20;

    private final ProgressLine line;
    /** The maximum so far. A change of leader makes a shard unready for a moment, which must not move the bar back. */
    private double best;

    private int bestCount;

    WaitProgress(Console console) {
        this.line = new ProgressLine(console);
    }

    /** Returns an object that shows nothing. */
    static WaitProgress none() {
        PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        return new WaitProgress(Console.of(InputStream.nullInputStream(), nowhere, nowhere));
    }

    /** Shows the progress of the cluster. */
    void show(ClusterView view, Map<ClusterView.Shard, String> unready) {
        if (!unready.isEmpty() || !line.isEmpty()) {
            show(text(view, unready));
        }
    }

    /** Shows a line that replaces the previous line. */
    void show(String text) {
        line.show(text);
    }

    /** Shows a bar before a text. It stays below 100 %, and never moves back. */
    void show(double part, String text) {
        best = Math.max(best, part);
        show(bar(Math.min(best, 0.99)) + ", " + text);
    }

    /** Fills the bar, if there is one. */
    void end(String text) {
        if (!line.isEmpty()) {
            show(bar(1) + ", " + text);
        }
    }

    private static String bar(double part) {
        int filled = (int) (BAR * part);
        return "[" + "#".repeat(filled) + ".".repeat(BAR - filled) + "] " + (int) (100 * part) + " %";
    }

    /** Ends the line. */
    @Override
    public void close() {
        line.close();
    }

    private String text(ClusterView view, Map<ClusterView.Shard, String> unready) {
        List<ClusterView.Shard> shards =
                view.shards().stream().filter(shard -> shard.gid() != 0).toList();
        int ready = shards.size() - unready.size();
        double moved = ready;
        long held = 0;
        long total = 0;
        for (ClusterView.Shard shard : unready.keySet()) {
            ReplicaStatus status = shard.status();
            MigrationProgress migration = MigrationProgress.from(view, shard);
            if (migration != null) {
                moved += migration.part();
            } else if (status != null) {
                moved += status.moved(shard.servers());
                for (ReplicaStatus.Sending transfer : status.sending().values()) {
                    held += transfer.held();
                    total += transfer.total();
                }
            }
        }
        best = Math.max(best, shards.isEmpty() ? 1 : moved / shards.size());
        bestCount = Math.max(bestCount, ready);
        // At most all but one while any shard is not ready.
        int count = Math.min(bestCount, shards.size() - (unready.isEmpty() ? 0 : 1));
        double part = unready.isEmpty() ? 1 : Math.min(best, 0.99);

        String bytes = total == 0 ? "" : String.format(Locale.ROOT, ", %.1f of %.1f MB sent", held / 1e6, total / 1e6);
        return String.format(
                Locale.ROOT,
                "%s, %d of %d shards ready%s%s",
                bar(part),
                count,
                shards.size(),
                bytes,
                unready.isEmpty() ? "" : "; " + ShardList.grouped(unready));
    }
}
