package io.raftkv.transfer.redis;

import io.raftkv.transfer.Comparison;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Source;
import io.raftkv.transfer.Transfer;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Ends a live import whose writes are executed: compares the cluster with the running source, and sets the real deadlines.
 *
 * <p>The replication streams name the keys that the source changes meanwhile. Those are not compared. Other keys that differ are copied once
 * more, because a replica of Redis may differ from its primary in details, such as the deadlines that Redis 6 sends as a time to live.
 *
 * <p>Threads: one.
 *
 * @param mustBeQuiet whether a further write of the source is a failure, because applications would lose it
 */
record FinalComparison(
        TransferListener listener,
        RedisSource.Nodes source,
        List<Feed> feeds,
        ImportMarker marker,
        boolean mustBeQuiet) {
    private static final int WAIT_MS = 200;

    /** Returns what was proven. Throws if both sides differ. */
    String run(boolean compares) throws IOException {
        if (!compares) {
            readLateWrites(command -> {});
            DeadlineReset.run(marker.target(), marker.uploader(), listener);
            return "not compared";
        }
        RedisScan scan = new RedisScan(source, marker.target().cluster().loops());
        Comparison.Result result = compare(scan);
        if (result.different() > 0 && result.different() == result.first().size()) {
            listener.message(String.format(Locale.ROOT, "copying %,d keys once more", result.different()));
            copyAgain(scan, result.first());
            result = compare(scan);
        }
        if (result.different() > 0) {
            throw new IOException(String.format(
                    Locale.ROOT,
                    "%,d keys differ from %s. The import is NOT complete; repeat the command",
                    result.different(),
                    source.name()));
        }
        return String.format(Locale.ROOT, "compared %,d keys, no difference", result.equal())
                + (result.excused() == 0
                        ? ""
                        : String.format(
                                Locale.ROOT, "; %,d that Redis has changed since were not compared", result.excused()));
    }

    /** Sets the real deadlines if there is no difference. */
    private Comparison.Result compare(RedisScan scan) throws IOException {
        Keyspace target = marker.target();
        try (Comparison comparison = new Comparison();
                DeadlineReset reset = new DeadlineReset(comparison.cluster(ShiftedDeadlines.REAL))) {
            try (TransferProgress progress = new TransferProgress(listener, "comparing, 1 of 2: " + source.name())) {
                scan.read(Source.PART_BYTES, comparison.source(target), progress);
            }
            try (TransferProgress progress = new TransferProgress(listener, "comparing, 2 of 2: the cluster")) {
                target.read(reset, progress);
            }
            readLateWrites(command -> excuse(command, comparison));
            Comparison.Result result = comparison.result(false, scan.deadlineErrorMs());
            result.print(listener::message);
            if (result.different() == 0) {
                reset.execute(marker.uploader());
            }
            return result;
        }
    }

    private void excuse(StreamCommand command, Comparison comparison) throws IOException {
        if (command.keys().isEmpty() && !command.name().equals("script")) {
            throw stillWrites(command);
        }
        for (byte[] key : command.keys()) {
            comparison.excuse(marker.target().databaseFor(command.database()), key);
            for (int other : command.otherDatabases()) {
                comparison.excuse(other, key);
            }
        }
    }

    /** Passes the writes that the cluster does not have. */
    private void readLateWrites(Feed.Writes writes) throws IOException {
        for (Feed feed : feeds) {
            long end = feed.askOffset(marker.target().cluster().loops());
            try (Feed.Cursor cursor = feed.cursor().copy()) {
                while (cursor.offset() < end) {
                    cursor.read(end, WAIT_MS, command -> {
                        if (mustBeQuiet && !command.isDeletion()) {
                            throw stillWrites(command);
                        }
                        writes.accept(command);
                    });
                }
            }
        }
    }

    private IOException stillWrites(StreamCommand command) {
        return new IOException(source.name() + " still has writes, such as " + command
                + ". The import is NOT complete; stop them, and repeat the command");
    }

    private void copyAgain(RedisScan scan, List<Comparison.Difference> differences) throws IOException {
        Keyspace target = marker.target();
        Map<Integer, List<byte[]>> keys = new TreeMap<>();
        for (Comparison.Difference difference : differences) {
            if (difference.database() != Comparison.FUNCTIONS) {
                keys.computeIfAbsent(target.hasDatabases() ? difference.database() : 0, database -> new ArrayList<>())
                        .add(difference.key());
            }
        }
        try (Transfer transfer = new Transfer(listener, scan.only(keys), target)) {
            transfer.check();
            transfer.writeScripts();
            for (Map.Entry<Integer, List<byte[]>> some : keys.entrySet()) {
                for (byte[] key : some.getValue()) {
                    transfer.uploader().require(some.getKey(), ServerLink.word("UNLINK"), key);
                }
            }
            transfer.uploader().finish();
            transfer.write(true, ShiftedDeadlines::shifted);
        }
    }
}
