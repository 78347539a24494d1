package io.raftkv.transfer.mirror;

import io.raftkv.config.DatabaseSet;
import io.raftkv.protocol.ChangePage;
import io.raftkv.transfer.Comparison;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.Source;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.Visitor;
import io.raftkv.transfer.redis.RedisScan;
import io.raftkv.transfer.text.FailureText;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Pauses the writes, lets the mirror stop behind the last one, and proves that both sides are equal. {@link Marker} describes the phases.
 *
 * <p>Threads: one.
 */
public final class Switch {
    /** The writes are paused only when the mirror is at most so far behind. */
    private static final long NEAR_MS = 2_000;
    /** Writes that were accepted before the pause have ended if the feed has none for so long. */
    private static final int QUIET_MS = 100;

    private static final Duration POLL_PAUSE = Duration.ofMillis(20);

    private final TransferListener listener;
    private final Pairing pairing;
    private final Target target;
    private final Marker marker;
    private final ChangeFeed feed;
    private final Duration patience;
    private final boolean compares;
    private final boolean isPartial;
    private final String id = UUID.randomUUID().toString();

    /**
     * What the user has chosen.
     *
     * @param patience for each wait for the mirror
     * @param isDrill whether the writes and the mirror continue also after a success
     * @param isPartial whether databases with keys may stay behind
     */
    public record Options(Duration patience, boolean compares, boolean isDrill, boolean isPartial) {}

    private Switch(TransferListener listener, Pairing pairing, Target target, ChangeFeed feed, Options options) {
        this.compares = options.compares;
        this.isPartial = options.isPartial;
        this.listener = listener;
        this.pairing = pairing;
        this.target = target;
        this.marker = new Marker(target);
        this.feed = feed;
        this.patience = options.patience;
    }

    /** Connects to both sides, and switches. Returns false if they differ. */
    public static boolean execute(TransferListener listener, Pairing pairing, Options options) throws IOException {
        Selection selection = Selection.of(pairing);
        if (options.isPartial) {
            pairing.warnOfOmissions(selection, listener);
        }
        try (Target target = Target.forSwitch(pairing);
                ChangeFeed feed = new ChangeFeed(pairing, selection)) {
            target.linksToAll(); // Now, because a later connection would hide a restart of the target.
            return new Switch(listener, pairing, target, feed, options).run(options.isDrill);
        }
    }

    /**
     * Returns whether both sides are equal.
     *
     * @param isDrill whether the writes and the mirror continue also then
     */
    private boolean run(boolean isDrill) throws IOException {
        Marker.State state = marker.read();
        if (!state.exists()) {
            throw new IllegalArgumentException(
                    pairing.name() + " is no mirror of " + pairing.source().name()
                            + "; start raftkv mirror first, with the same --to, --plain and --database");
        } else if (!state.get(Marker.KEYS).equals(pairing.source().name())) {
            throw new IllegalArgumentException(pairing.name() + " is a mirror of " + state.get(Marker.KEYS)
                    + "; give the same --plain or --database as to raftkv mirror");
        }
        requireAllDatabases();
        if (state.is(Marker.SWITCHED)) {
            return confirm(state, isDrill);
        }
        long nowMs = feed.check();
        await("is not up to date", found -> found.isNear(nowMs - NEAR_MS));
        // An owner of its own, because another run must not end this pause.
        try (Standstill pause = Standstill.of(listener, pairing, owner() + " (run " + id.substring(0, 8) + ")")) {
            listener.message("pausing the writes");
            pause.begin();
            return switchPaused(pause, isDrill);
        } finally {
            releaseMirror();
        }
    }

    private String owner() {
        return "the switch to " + pairing.name();
    }

    private void requireAllDatabases() throws IOException {
        DatabaseSet omitted = isPartial ? DatabaseSet.NONE : pairing.omissions(Selection.of(pairing));
        if (!omitted.isEmpty()) {
            throw new IllegalArgumentException(
                    "the keys of the databases " + omitted + " would stay behind, so this"
                            + " command does not switch. Add --partial if they have a mirror of their own, or if you do without them."
                            + " A mirror with --plain has all numbered databases, and one without an option the keys of cluster clients");
        }
    }

    private boolean switchPaused(Standstill pause, boolean isDrill) throws IOException {
        long beginNanos = System.nanoTime();
        String cursor = stopMirror();
        listener.message("the mirror has written everything" + (compares ? "; comparing both sides" : ""));
        Comparison.Result result = compares ? compare() : new Comparison.Result(0, 0, 0, 0, List.of());
        requireAllDatabases();
        requireNoWritesSince(cursor); // Already now, because writes get errors after the next step.
        if (!isDrill && result.different() == 0) {
            pause.prolong();
            requireNoWritesSince(cursor);
        }
        result.print(listener::result);
        listener.result(compares ? result.summary() : "NOT compared");
        if (result.different() != 0) {
            listener.message("nothing was switched, and the writes continue. For a new copy, send to " + pairing.name()
                    + ": HDEL " + marker.name() + " " + Marker.CURSOR);
        } else if (isDrill) {
            listener.message(String.format(
                    Locale.ROOT,
                    "nothing was switched; the writes continue after %.1f s",
                    (System.nanoTime() - beginNanos) / 1e9));
        } else {
            commit(pause);
        }
        return result.different() == 0;
    }

    /** Returns the cursor at which the mirror holds. */
    private String stopMirror() throws IOException {
        long endNanos = System.nanoTime() + patience.toNanos();
        feed.seekNow();
        while (ChangeFeed.hasWrites(feed.next(QUIET_MS))) {
            if (System.nanoTime() - endNanos > 0) {
                throw new IOException(
                        "the cluster still changes, although its writes are paused; nothing was switched");
            }
        }
        marker.change(state -> {
            if (!state.exists() || state.is(Marker.SWITCHED)) {
                throw new IOException(
                        "the key " + marker.name() + " at " + pairing.name() + " has changed; repeat the command");
            }
            return Map.of(Marker.PHASE, Marker.ASKED + id);
        });
        return await("has not stopped", state -> state.get(Marker.PHASE).equals(Marker.HOLDING + id))
                .get(Marker.CURSOR);
    }

    private Marker.State await(String failure, Predicate<Marker.State> condition) throws IOException {
        Poll poll = new Poll(POLL_PAUSE, patience);
        try (TransferListener.Progress line = listener.progress()) {
            for (Marker.State state = marker.read(); ; state = marker.read()) {
                if (condition.test(state)) {
                    return state;
                }
                line.show(state.hasCopy() ? "waiting for the mirror" : "waiting for the copy of the mirror");
                if (!poll.next()) {
                    throw new IOException("the mirror to " + pairing.name() + " " + failure + " after "
                            + Units.age(patience.toMillis() / 1e3)
                            + ", so nothing was switched; " + Standby.advice(target, state));
                }
            }
        }
    }

    private Comparison.Result compare() throws IOException {
        Keyspace source = pairing.source();
        Source copy = new RedisScan(target.nodes(), pairing.cluster().loops(), target.site()::owns);
        try (Comparison comparison = new Comparison("the target")) {
            // Both at once, because the writes wait. The target is slower, so its progress is shown.
            Visitor ofTarget = comparison.cluster(source);
            Visitor ofSource = comparison.source(source);
            try (BackgroundRead cluster = new BackgroundRead(source, ofSource);
                    TransferProgress progress = new TransferProgress(listener, "comparing")) {
                copy.read(Source.PART_BYTES, ofTarget, progress);
                cluster.finish();
            }
            target.requireSameServers();
            return comparison.result(false, copy.deadlineErrorMs());
        }
    }

    private void requireNoWritesSince(String cursor) throws IOException {
        if (hasWritesSince(cursor)) {
            throw new IOException("the cluster has changed during the pause. Nothing was switched; repeat the command");
        }
    }

    private boolean hasWritesSince(String cursor) throws IOException {
        long endNanos = System.nanoTime() + patience.toNanos();
        feed.seek(cursor);
        while (System.nanoTime() - endNanos < 0) {
            ChangePage page = feed.next(1);
            if (ChangeFeed.hasWrites(page) || ChangeFeed.isLast(page)) {
                return ChangeFeed.hasWrites(page);
            }
        }
        throw new IOException("the change feed could not be read to its end; see: raftkv ctl status");
    }

    private void commit(Standstill pause) throws IOException {
        String switched = Marker.SWITCHED + "at " + Instant.now().truncatedTo(ChronoUnit.SECONDS);
        Marker.State before;
        pause.setRemains(true);
        try {
            before = marker.advance(Marker.HOLDING + id, switched);
        } catch (IOException e) {
            throw new IOException(
                    "the switch may have happened, so the writes stay stopped; repeat the command. "
                            + FailureText.of(e),
                    e);
        }
        if (!before.get(Marker.PHASE).equals(Marker.HOLDING + id)) {
            pause.setRemains(before.is(Marker.SWITCHED)); // By a second command.
            throw new IOException("the mirror has continued meanwhile, so nothing was switched; repeat the command");
        }
        announce(pause);
    }

    /** Repeats the end of a switch that has happened. The target may be live, so only the source is checked. */
    private boolean confirm(Marker.State state, boolean isDrill) throws IOException {
        String fact = pairing.name() + " was " + state.get(Marker.PHASE);
        if (isDrill) {
            throw new IllegalArgumentException(fact + ", so it is no mirror any more");
        }
        listener.message(fact);
        if (!state.isComplete()) {
            listener.result(pairing.name() + " was promoted before it had everything, so both sides may differ");
            return false;
        }
        if (!hasWritesSince(state.get(Marker.CURSOR))) {
            try (Standstill pause = Standstill.of(listener, pairing, owner())) {
                pause.setRemains(true);
                pause.prolong();
                if (!hasWritesSince(state.get(Marker.CURSOR))) {
                    announce(pause);
                    return true;
                }
            }
        }
        listener.result("the cluster has accepted writes since then, which " + pairing.name() + " lacks");
        return false;
    }

    private void announce(Standstill pause) {
        pairing.deleteBookmark(listener);
        listener.result("switched to " + pairing.name() + "; the mirror has ended");
        listener.message("Give your applications the new address now, and restart them. Then stop this cluster: "
                + pause.future());
    }

    /** Uses new connections, because those of the switch may have failed. Also runs after an interrupt. */
    private void releaseMirror() {
        boolean wasInterrupted = Thread.interrupted();
        try (Target again = Target.forSwitch(pairing)) {
            new Marker(again)
                    .change(state ->
                            state.get(Marker.PHASE).endsWith(id) ? Map.of(Marker.PHASE, Marker.FOLLOWING) : Map.of());
        } catch (IOException e) {
            listener.message("a mirror that holds continues with the next write: " + FailureText.of(e));
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
