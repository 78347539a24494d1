package io.raftkv.transfer.mirror;

import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.transfer.Checkpoint;
import io.raftkv.transfer.NamedKeys;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The work of a mirror from the position in its marker until the next failure: a copy whenever one is needed, and the change feed.
 *
 * <p>Threads: one.
 */
final class MirrorSession {
    /** So long a switch waits until an idle mirror reads its request. */
    private static final int WAIT_MS = 200;
    /** For the other half of a RENAME across shards. */
    private static final int HALF_WAIT_MS = 50;
    /** After a key was fetched again. So a key that changes all the time costs the servers a limited number of copies. */
    private static final Duration FETCH_PAUSE = Duration.ofMillis(100);
    /** While a large key is fetched, the feed has up to this time after each such time. */
    private static final Duration TURN = Duration.ofMillis(100);

    private final TransferListener listener;
    private final Pairing pairing;
    private final Selection selection;
    private final ChangeFeed feed;
    private final Target target;
    private final Marker marker;
    private final KeyWriter writer;
    private final ScriptCopy scripts;
    private final Lane lane = new Lane(MirrorSession::nowMs);
    private final Position position;
    private final Interval saving = new Interval(Duration.ofSeconds(1));
    private final Interval reporting = new Interval(Duration.ofSeconds(5));
    private final Interval upkeep = new Interval(Duration.ofSeconds(5));
    private final Interval warning = new Interval(Duration.ofSeconds(5));

    /** As last printed. */
    private List<String> printedStuck = List.of();

    private boolean hasAdvanced;

    MirrorSession(
            TransferListener listener,
            Pairing pairing,
            Selection selection,
            ChangeFeed feed,
            Target target,
            KeyWriter writer,
            long owner)
            throws IOException {
        this.listener = listener;
        this.pairing = pairing;
        this.selection = selection;
        this.feed = feed;
        this.target = target;
        this.marker = new Marker(target);
        this.writer = writer;
        this.scripts = new ScriptCopy(pairing.source(), target, marker);
        this.position = new Position(listener, pairing, marker, lane, owner);
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Returns whether a page of the feed was applied. */
    boolean hasAdvanced() {
        return hasAdvanced;
    }

    /** Returns after a switch. */
    void run() throws IOException {
        requireHistory();
        writer.cleanUp(position.saved());
        writer.beforeValues(this::announceValues);
        String basis = selection.databases() + " " + target.processes();
        if (position.hasCopy(basis)) {
            if (position.history().size() > 1) {
                announceValues(); // In place of the cursors of the marker, whose times are unknown.
            }
            save();
            feed.seek(position.ahead());
        } else {
            copy(basis, "");
        }
        while (true) {
            try {
                new Follower().run();
                return;
            } catch (ChangeFeed.Gap e) {
                writer.abandon();
                requireSameSelection();
                requireHistory();
                copy(basis, " again, because " + e.getMessage());
            }
        }
    }

    private void copy(String basis, String reason) throws IOException {
        listener.message("copying " + pairing.source().name() + " to " + pairing.name() + reason);
        position.beginCopy(feed.check());
        report();
        try (FullCopy copy = new FullCopy(listener, pairing, writer)) {
            copy.listOldKeys(target);
            long beginMs = feed.check();
            String begin = feed.seekNow();
            requireHistory(); // The list may have taken long.
            announceValues();
            save();
            scripts.update();
            copy.overwrite(this::keepUpWithCopy);
            requireHistory();
            copy.deleteSurplus(this::keepUpWithCopy);
            noteRefusals();
            position.endCopy(basis, begin, beginMs);
            save();
            listener.message(copy.summary());
        }
    }

    private void requireHistory() throws IOException {
        for (String cursor : position.history()) {
            feed.requireHistory(cursor);
        }
    }

    private void announceValues() throws IOException {
        position.announceValues(feed.present());
    }

    private void keepUpWithCopy() throws IOException {
        feed.readAhead();
        if (saving.hasPassed()) {
            announceValues(); // Below level 6, only a recent cursor can be proved.
            noteRefusals();
            save();
        }
    }

    private void noteRefusals() throws IOException {
        writer.takeRefusals().forEach((name, error) -> lane.refuse(name, position.next(), error));
    }

    /** Applies the feed after a copy. */
    private final class Follower {
        private final ChangeApplier applier =
                new ChangeApplier(selection, writer, MirrorSession.this::fetch, lane, MirrorSession::nowMs);
        private final Interval turn = new Interval(TURN);
        private final long beginMs;
        private boolean hasCaughtUp;
        /** As it was before the last page was requested. */
        private String phase = Marker.FOLLOWING;
        /** Whether the last page has ended behind the last write of a switch. */
        private boolean isAtEnd;

        Follower() throws IOException {
            beginMs = feed.check();
        }

        /** Returns after a switch. */
        void run() throws IOException {
            boolean hasWorked = false;
            while (true) {
                boolean isAsked = phase.startsWith(Marker.ASKED);
                applyPage(hasWorked || isAsked && !isAtEnd ? 1 : lane.isEmpty() ? WAIT_MS : HALF_WAIT_MS);
                if (lane.needsCopy()) {
                    throw new ChangeFeed.Gap("too many keys have had to wait");
                } else if (isAtEnd && lane.isEmpty() && stuck().isEmpty() && !position.isFull() && hold(phase)) {
                    return;
                }
                turn.restart();
                hasWorked = applier.workOnLane(isAsked, this::takeTurn);
            }
        }

        private void takeTurn() throws IOException {
            if (turn.hasPassed()) {
                for (boolean isBehind = true; isBehind && !turn.hasPassed(); ) {
                    isBehind = ChangeFeed.isFull(applyPage(1));
                }
                turn.restart();
            }
        }

        private ChangePage applyPage(int waitMs) throws IOException {
            ChangePage page = next(waitMs);
            Marker.State state = marker.read();
            position.requireCurrent(state);
            // Only a page that was requested after the switch has asked is sure to end behind the last write.
            isAtEnd = state.is(Marker.ASKED) && state.get(Marker.PHASE).equals(phase) && ChangeFeed.isLast(page);
            phase = state.get(Marker.PHASE);
            if (page.changes().stream().anyMatch(change -> change.event().equals(Change.SWAP))) {
                throw new ChangeFeed.Gap("a client has sent SWAPDB");
            } else if (!page.changes().isEmpty()) {
                position.announceChanges(page);
            }
            boolean hasFetchedAgain = applier.apply(page.changes(), position.next(), feed::readAhead);
            if (upkeep.hasPassed() || isAtEnd && lane.isEmpty()) {
                requireSameSelection();
                target.requireSameServers();
                writer.refresh();
                scripts.update();
            }
            // A stuck library counts as lag.
            position.advance(page.cursor(), scripts.stuck().isEmpty() ? page.untilMs() : 0);
            if (saving.hasPassed() || isAtEnd || !page.changes().isEmpty()) {
                save();
            }
            hasAdvanced = true;
            report();
            if (!hasCaughtUp && position.complete().untilMs() >= beginMs && stuck().isEmpty()) {
                hasCaughtUp = true;
                listener.message(pairing.name() + " has caught up, and follows the changes");
            }
            if (hasFetchedAgain) {
                Poll.pauseIo(FETCH_PAUSE);
            }
            return page;
        }

        /** Joins two pages if a RENAME may have one half in each. */
        private ChangePage next(int waitMs) throws IOException {
            ChangePage page = feed.next(waitMs);
            return Moves.isOpen(page.changes()) ? ChangeFeed.join(page, feed.next(HALF_WAIT_MS)) : page;
        }
    }

    private void requireSameSelection() throws IOException {
        if (!Selection.of(pairing).equals(selection)) {
            throw new IOException("a database has been shared");
        }
    }

    private void fetch(int database, int shard, List<byte[]> keys, NamedKeys.Receiver receiver, Checkpoint between)
            throws IOException {
        NamedKeys source = new NamedKeys(pairing.cluster(), writer.partBytes(), (records, part) -> between.pass());
        if (database == Change.CLUSTER) {
            source.ofCluster(keys, receiver);
        } else if (shard != ChangeApplier.UNKNOWN_SHARD) {
            source.ofDatabase(database, shard, keys, receiver);
        } else {
            source.ofDatabase(database, keys, receiver);
        }
    }

    /** Writes no key until a switch has ended. Returns whether the switch has succeeded. */
    private boolean hold(String asked) throws IOException {
        String holding = Marker.HOLDING + asked.substring(Marker.ASKED.length());
        marker.advance(asked, holding);
        long untilMs = position.complete().untilMs();
        while (true) {
            Map<String, Object> time = Map.of(Marker.UNTIL, untilMs);
            Marker.State state = marker.change(
                    found -> found.get(Marker.PHASE).equals(holding) && saving.hasPassed() ? time : Map.of());
            if (!state.get(Marker.PHASE).equals(holding)) {
                feed.seek(position.ahead());
                return state.is(Marker.SWITCHED);
            }
            ChangePage page = feed.next(WAIT_MS);
            if (ChangeFeed.hasWrites(page)) {
                marker.advance(holding, Marker.FOLLOWING); // The pause has ended. Perhaps the switch was killed.
            } else {
                untilMs = Math.max(untilMs, page.untilMs());
                position.advance(position.ahead(), untilMs);
                report();
            }
        }
    }

    private List<String> stuck() {
        return Stream.concat(lane.stuck().stream(), scripts.stuck().stream()).toList();
    }

    private void save() throws IOException {
        List<String> stuck = stuck();
        position.save(stuck);
        if (!stuck.equals(printedStuck) && (stuck.isEmpty() || printedStuck.isEmpty() || warning.hasPassed())) {
            Set<String> news = new TreeSet<>(stuck);
            printedStuck.forEach(news::remove);
            news.forEach(line -> listener.message("stuck: " + line));
            if (stuck.isEmpty()) {
                listener.message("nothing is stuck any more");
            }
            printedStuck = stuck;
        }
    }

    /** A cluster that refuses writes must still be mirrored, so a failure is only printed. */
    private void report() throws InterruptedIOException {
        try {
            if (reporting.hasPassed()) {
                feed.setBookmark(position.complete().untilMs());
            }
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            listener.message("could not report the lag to the cluster: " + FailureText.of(e));
        }
    }
}
