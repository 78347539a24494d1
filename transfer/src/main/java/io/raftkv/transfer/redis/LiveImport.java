package io.raftkv.transfer.redis;

import io.raftkv.transfer.Capacity;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.RdbFiles;
import io.raftkv.transfer.Transfer;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.file.WholeFile;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Imports a running Redis or Redis Cluster, and follows its writes as a replica does, until an operator ends this.
 *
 * <ol>
 *   <li>A {@link Feed} receives the snapshot of each primary, and everything that it writes since.
 *   <li>A {@link Transfer} checks and stores the snapshots, and a {@link Replay} executes the writes of each feed.
 *   <li>{@link FinalComparison} proves the result, and gives the keys their real deadlines.
 * </ol>
 *
 * <p>Threads: one; each feed has its own receiver.
 */
public final class LiveImport implements AutoCloseable {
    private static final int IDLE_MS = 200;
    /** Of one feed, before the next one has its turn. */
    private static final int TURN_BYTES = 1 << 20;

    private final TransferListener listener;
    private final RedisSource.Nodes source;
    private final Keyspace target;
    private final Options options;
    private final List<Feed> feeds = new ArrayList<>();

    /**
     * @param spool the folder for the data of the source
     * @param follows whether the import lasts until {@code shouldEnd}. The source must have no writes then
     */
    public record Options(Path spool, boolean replaces, boolean compares, boolean follows, BooleanSupplier shouldEnd) {}

    public LiveImport(TransferListener listener, RedisSource.Nodes source, Keyspace target, Options options) {
        this.listener = listener;
        this.source = source;
        this.target = target;
        this.options = options;
    }

    /** Returns if everything was imported. After an exception, the next run continues. */
    public void run() throws IOException {
        Replay.requireFit(target, Capacity.of(target.cluster()));
        if (!Files.exists(options.spool)) {
            ImportMarker.requireEmpty(target, options.replaces); // Before Redis makes a snapshot in vain.
        }
        if (options.compares) {
            new RedisScan(source, target.cluster().loops()).tryRights();
        }
        List<RdbFiles.File> snapshots = new ArrayList<>();
        for (RedisSource node : source.all()) {
            Feed feed = new Feed(node, options.spool, listener);
            feeds.add(feed);
            snapshots.add(feed.snapshot());
        }
        try (Transfer transfer = new Transfer(listener, new RdbFiles(source.name(), snapshots), target)) {
            ImportMarker marker = new ImportMarker(
                    target, transfer.uploader(), feeds.stream().map(Feed::id).collect(Collectors.joining("+")));
            ImportMarker.Phase phase = marker.phase();
            if (phase.compareTo(ImportMarker.Phase.REPLAYING) < 0) {
                load(transfer, marker);
            } else {
                listener.message("continuing the import from " + source.name());
            }
            String result = "";
            if (phase != ImportMarker.Phase.ENDED) {
                result = followToEnd(marker, transfer.capacity());
                marker.set(ImportMarker.Phase.ENDED);
            }
            marker.delete();
            deleteSpool();
            listener.result("imported everything from " + source.name() + result);
        }
    }

    private void load(Transfer transfer, ImportMarker marker) throws IOException {
        try {
            transfer.check(ShiftedDeadlines::shifted);
            transfer.requireNoOwnKey();
        } catch (IOException | IllegalArgumentException e) {
            deleteSpool(); // The next attempt needs a new snapshot.
            throw e;
        }
        marker.load(transfer, options.replaces, false, listener);
        for (Feed feed : feeds) {
            feed.noteLoaded();
        }
        marker.set(ImportMarker.Phase.REPLAYING);
    }

    /** Returns the end of the last message. */
    private String followToEnd(ImportMarker marker, Capacity capacity) throws IOException {
        List<Replay> replays = new ArrayList<>();
        for (Feed feed : feeds) {
            replays.add(new Replay(marker, capacity, feed.name(), !source.isCluster()));
        }
        Instant end;
        try (TransferListener.Progress line = listener.progress()) {
            for (boolean isAnnounced = false; options.follows && !options.shouldEnd.getAsBoolean(); ) {
                takeTurns(replays, line);
                // Under load, the next writes are always on their way.
                if (!isAnnounced && lag() < TURN_BYTES / 4 && interruption().isEmpty()) {
                    isAnnounced = true;
                    line.end();
                    listener.message("everything that " + source.name()
                            + " has is imported, and its writes are followed."
                            + " To switch: stop the writes there, then press Enter here");
                }
            }
            end = Clock.systemUTC().instant().truncatedTo(ChronoUnit.MILLIS);
            for (Feed feed : feeds) {
                for (long offset = feed.askOffset(target.cluster().loops());
                        feed.cursor().offset() < offset; ) {
                    takeTurns(replays, line);
                }
            }
        }
        String proof = new FinalComparison(listener, source, feeds, marker, options.follows).run(options.compares);
        return String.format(Locale.ROOT, " until %s (%,d writes in this run); %s", end, writes(replays), proof);
    }

    private void takeTurns(List<Replay> replays, TransferListener.Progress line) throws IOException {
        int waitMs = lag() > 0 ? 0 : IDLE_MS / feeds.size() + 1;
        for (int i = 0; i < feeds.size(); i++) {
            Feed.Cursor cursor = feeds.get(i).cursor();
            cursor.read(cursor.offset() + TURN_BYTES, waitMs, replays.get(i)::add);
            replays.get(i).flush();
            feeds.get(i).noteExecuted();
        }
        line.show(String.format(
                Locale.ROOT,
                "following %s: %,d writes imported, %s behind%s",
                source.name(),
                writes(replays),
                Units.bytes(lag()),
                interruption().map(why -> "; no connection: " + why).orElse("")));
    }

    private static long writes(List<Replay> replays) {
        return replays.stream().mapToLong(Replay::writes).sum();
    }

    private long lag() {
        return feeds.stream().mapToLong(Feed::lag).sum();
    }

    private Optional<String> interruption() {
        return feeds.stream()
                .flatMap(feed -> Stream.ofNullable(feed.interruption()))
                .findFirst();
    }

    private void deleteSpool() throws IOException {
        for (Feed feed : feeds) {
            feed.delete();
        }
        WholeFile.deleteIfEmpty(options.spool);
    }

    @Override
    public void close() throws IOException {
        for (Feed feed : feeds) {
            feed.close();
        }
    }
}
