package io.raftkv.transfer.mirror;

import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.protocol.SlotSets;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.transfer.NamedKeys;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.Visitor;
import io.raftkv.transfer.text.FailureText;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The work of a mirror from the cursor in its marker until the next failure: the copy if one is needed, then the change feed.
 *
 * <p>Threads: one.
 */
final class MirrorSession {
    /** So long a switch waits until an idle mirror reads its request. */
    private static final int WAIT_MS = 200;
    /** After a large key was fetched again. So a key that changes all the time costs the servers a limited number of copies. */
    private static final Duration FETCH_PAUSE = Duration.ofMillis(100);

    private final TransferListener listener;
    private final Pairing pairing;
    private final Selection selection;
    private final ChangeFeed feed;
    private final Target target;
    private final long owner;
    private final Marker marker;
    private final int partBytes;
    private final KeyWriter writer;
    private final ScriptCopy scripts;
    private final Interval saving = new Interval(Duration.ofSeconds(1));
    private final Interval reporting = new Interval(Duration.ofSeconds(5));
    private final Interval upkeep = new Interval(Duration.ofSeconds(5));
    /** As the marker should have it. */
    private String cursor = "";

    private long untilMs;
    private boolean hasAdvanced;

    /** Is due at once, and then after each period. */
    private static final class Interval {
        private final Duration period;
        private long dueNanos = System.nanoTime();

        Interval(Duration period) {
            this.period = period;
        }

        boolean hasPassed() {
            boolean isDue = System.nanoTime() - dueNanos >= 0;
            dueNanos = isDue ? System.nanoTime() + period.toNanos() : dueNanos;
            return isDue;
        }
    }

    MirrorSession(
            TransferListener listener, Pairing pairing, Selection selection, ChangeFeed feed, Target target, long owner)
            throws IOException {
        Target.Abilities abilities = target.abilities();
        this.listener = listener;
        this.pairing = pairing;
        this.selection = selection;
        this.feed = feed;
        this.target = target;
        this.owner = owner;
        this.marker = new Marker(pairing, target);
        this.partBytes = abilities.partBytes();
        this.writer = new KeyWriter(pairing, target, marker, abilities);
        this.scripts = new ScriptCopy(pairing.source(), target, marker);
    }

    /** Returns whether a page of the feed was applied. */
    boolean hasAdvanced() {
        return hasAdvanced;
    }

    /**
     * Returns after a switch.
     *
     * @param wasRefused whether the target has refused a value. The first page then takes present values, which the user may have mended
     */
    void run(boolean wasRefused) throws IOException {
        Marker.State state = marker.read();
        cursor = state.get(Marker.CURSOR);
        untilMs = state.number(Marker.UNTIL);
        writer.cleanUp(state);
        scripts.update(); // Also shows that the source can be read, before any key is deleted.
        String basis = selection.databases() + " " + target.processes();
        try {
            if (state.hasCopy() && state.get(Marker.BASIS).equals(basis)) {
                feed.seek(cursor);
            } else {
                copy(basis);
            }
            follow(wasRefused);
        } catch (ChangeFeed.Gap e) {
            save(Map.of(Marker.CURSOR, ""));
            throw new IOException(e.getMessage() + ", so all keys will be copied again", e);
        }
    }

    private void copy(String basis) throws IOException {
        listener.message("copying " + pairing.source().name() + " to " + pairing.name());
        long beginMs = feed.check();
        untilMs = untilMs == 0 ? beginMs : untilMs;
        save(Map.of(Marker.CURSOR, Marker.COPYING + owner, Marker.BASIS, basis, Marker.UNTIL, untilMs));
        report();
        for (int database : target.usedDatabases()) {
            writer.flush(database, SlotSets.all());
        }
        String begin = feed.seekNow();
        long[] keys = {0};
        long[] bytes = {0};
        Visitor visitor = new Visitor() {
            @Override
            public void value(int database, RdbRecord.Value value) throws IOException {
                writer.put(pairing.databaseFor(database), value);
                keys[0] += value.isLast() ? 1 : 0;
            }

            @Override
            public void withdraw() throws IOException {
                writer.abandon(); // The feed has the deletion of each key that the next server lacks.
            }
        };
        try (TransferProgress progress = new TransferProgress(listener, "copying")) {
            pairing.source().read(partBytes, visitor, (records, part) -> {
                bytes[0] += records.length;
                progress.show(part, bytes[0]);
                feed.readAhead();
                if (saving.hasPassed()) {
                    save(Map.of());
                }
            });
        }
        untilMs = beginMs;
        save(Map.of(Marker.CURSOR, begin, Marker.UNTIL, untilMs));
        listener.message(String.format(Locale.ROOT, "copied %,d keys (%s)", keys[0], Units.bytes(bytes[0])));
    }

    private void follow(boolean wasRefused) throws IOException {
        ChangeApplier applier = new ChangeApplier(selection, writer, this::fetch);
        long beginMs = feed.check();
        boolean hasCaughtUp = false;
        String earlierPhase = Marker.FOLLOWING;
        while (true) {
            ChangePage page = feed.next(earlierPhase.startsWith(Marker.ASKED) ? 1 : WAIT_MS);
            Marker.State state = marker.read();
            requireCurrent(state);
            // Only a page that was requested after the switch has asked is sure to end behind the last write.
            boolean holds =
                    state.is(Marker.ASKED) && state.get(Marker.PHASE).equals(earlierPhase) && ChangeFeed.isLast(page);
            earlierPhase = state.get(Marker.PHASE);
            if (page.changes().stream().anyMatch(change -> change.event().equals(Change.SWAP))) {
                throw new ChangeFeed.Gap("a client has sent SWAPDB");
            }
            boolean hasFetchedAgain = applier.apply(page.changes(), wasRefused && !hasAdvanced);
            untilMs = Math.max(untilMs, page.untilMs());
            if (saving.hasPassed() || holds || !page.changes().isEmpty()) {
                save(Map.of(Marker.CURSOR, page.cursor(), Marker.UNTIL, untilMs));
            }
            hasAdvanced = true;
            if (upkeep.hasPassed() || holds) {
                requireSameSelection();
                target.requireSameServers();
                scripts.update();
            }
            report();
            if (!hasCaughtUp && untilMs >= beginMs) {
                hasCaughtUp = true;
                listener.message(pairing.name() + " has caught up, and follows the changes");
            }
            if (holds && hold(earlierPhase)) {
                return;
            } else if (hasFetchedAgain) {
                Poll.pauseIo(FETCH_PAUSE);
            }
        }
    }

    private void requireSameSelection() throws IOException {
        if (!Selection.of(pairing).equals(selection)) {
            throw new ChangeFeed.Gap("a database has been shared");
        }
    }

    private void fetch(int database, int shard, List<byte[]> keys, NamedKeys.Receiver receiver) throws IOException {
        NamedKeys source = new NamedKeys(pairing.cluster(), partBytes, (records, part) -> feed.readAhead());
        if (database == Change.CLUSTER) {
            source.ofCluster(keys, receiver);
        } else {
            source.ofDatabase(database, shard, keys, receiver);
        }
    }

    /** Writes no key until a switch has ended. Returns whether the switch has succeeded. */
    private boolean hold(String asked) throws IOException {
        String holding = Marker.HOLDING + asked.substring(Marker.ASKED.length());
        marker.advance(asked, holding);
        while (true) {
            Marker.State state = marker.change(found -> found.get(Marker.PHASE).equals(holding) && saving.hasPassed()
                    ? Map.of(Marker.UNTIL, untilMs)
                    : Map.of());
            if (!state.get(Marker.PHASE).equals(holding)) {
                feed.seek(cursor);
                return state.is(Marker.SWITCHED);
            }
            ChangePage page = feed.next(WAIT_MS);
            if (ChangeFeed.hasWrites(page)) {
                marker.advance(holding, Marker.FOLLOWING); // The pause has ended. Perhaps the switch was killed.
            } else {
                untilMs = Math.max(untilMs, page.untilMs());
                report();
            }
        }
    }

    /** Changes the marker after all earlier writes have succeeded, unless another program has changed it. */
    private void save(Map<String, Object> fields) throws IOException {
        Marker.State before = marker.change(state -> {
            if (state.number(Marker.OWNER) > owner && state.get(Marker.PHASE).equals(Marker.FOLLOWING)) {
                // The fence has failed, so the last writes may have replaced newer ones. The other mirror repeats
                // those.
                return Map.of(Marker.CURSOR, cursor);
            }
            requireCurrent(state);
            return fields;
        });
        requireCurrent(before);
        cursor = fields.getOrDefault(Marker.CURSOR, cursor).toString();
    }

    private void requireCurrent(Marker.State state) throws IOException {
        requireOwner(state, owner, pairing);
        if (!state.exists() || !state.get(Marker.CURSOR).equals(cursor) || state.is(Marker.SWITCHED)) {
            throw new IOException("the key " + marker.name() + " at " + pairing.name() + " has changed");
        }
    }

    static void requireOwner(Marker.State state, long owner, Pairing pairing) {
        if (state.number(Marker.OWNER) > owner) {
            throw new IllegalStateException("a newer mirror writes to " + pairing.name() + ", so this one ends");
        }
    }

    /** A cluster that refuses writes must still be mirrored, so a failure is only printed. */
    private void report() throws InterruptedIOException {
        try {
            if (reporting.hasPassed()) {
                feed.setBookmark(untilMs);
            }
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            listener.message("could not report the lag to the cluster: " + FailureText.of(e));
        }
    }
}
