package io.raftkv.transfer.mirror;

import io.raftkv.transfer.Poll;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a target equal until a switch. It owns the marker, and begins a new {@link MirrorSession} after each failure.
 *
 * <p>Threads: one.
 */
public final class Mirror {
    private static final long FIRST_PAUSE_MS = 100;
    private static final long LONGEST_PAUSE_MS = 10_000;

    private final TransferListener listener;
    private final Pairing pairing;
    private final boolean replaces;
    /** 0 until this process has claimed the marker. */
    private long owner;
    /** Whether the marker has named this process. A full target refuses that. */
    private boolean hasClaimed;
    /** The longest argument for a target that does not report its limits. It sinks when the same command ends two connections. */
    private int guessedBytes = Integer.MAX_VALUE;

    /** @param replaces whether foreign data may be deleted at the start */
    public Mirror(TransferListener listener, Pairing pairing, boolean replaces) {
        this.listener = listener;
        this.pairing = pairing;
        this.replaces = replaces;
    }

    /** Returns after a switch. A failure at the start ends the mirror, and so does one that would come again. */
    public void run() throws IOException {
        long pauseMs = FIRST_PAUSE_MS;
        IOException earlier = null;
        while (true) {
            MirrorSession session = null;
            try (Target target = Target.forMirror(pairing.site())) {
                Marker marker = new Marker(target);
                // Before any request to the source, which may have been stopped after the switch.
                if (owner == 0 || !marker.read().is(Marker.SWITCHED)) {
                    Selection selection = Selection.of(pairing);
                    try (ChangeFeed feed = new ChangeFeed(pairing, selection)) {
                        feed.check();
                        if (owner == 0) {
                            warn(target, selection);
                        }
                        claim(target, marker);
                        fence(target);
                        KeyWriter writer = new KeyWriter(target, guessedBytes);
                        session = new MirrorSession(listener, pairing, selection, feed, target, writer, owner);
                        session.run();
                    }
                }
                pairing.deleteBookmark(listener);
                return;
            } catch (IOException e) {
                boolean hasAdvanced = session != null && session.hasAdvanced();
                boolean lasts = isRefusal(e) ? isRefusal(earlier) && !hasAdvanced : lacksRight(e);
                if (owner == 0 || lasts || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (e instanceof Target.Dropped dropped && earlier instanceof Target.Dropped) {
                    guessedBytes = Math.max(Abilities.LEAST_BULK_BYTES, dropped.argumentBytes - 1);
                }
                earlier = e;
                pauseMs = hasAdvanced ? FIRST_PAUSE_MS : Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
                listener.message(FailureText.of(e) + "; trying again in " + pauseMs + " ms");
                Poll.pauseIo(Duration.ofMillis(pauseMs));
            }
        }
    }

    private static boolean isRefusal(@Nullable IOException failure) {
        return failure instanceof Target.Refusal && !(failure instanceof Target.Full);
    }

    private static boolean lacksRight(@Nullable Throwable failure) {
        return failure instanceof ServerLink.ErrorReply reply
                ? reply.code().equals("NOPERM")
                : failure != null && lacksRight(failure.getCause());
    }

    /** Makes this process the owner of the marker, and ends the hold of a switch. */
    private void claim(Target target, Marker marker) throws IOException {
        long[] claimed = {owner};
        try {
            marker.change(state -> {
                boolean isOwn = state.get(Marker.KEYS).equals(pairing.source().name());
                hasClaimed |= owner != 0 && state.number(Marker.OWNER) == owner;
                if (state.is(Marker.SWITCHED)) {
                    throw new IllegalArgumentException(pairing.name() + " was " + state.get(Marker.PHASE)
                            + ", so its data are live. To overwrite them, delete its key " + marker.name()
                            + ", and use --replace");
                } else if (owner == 0) {
                    // The clock, because the target may go back to a file with a lower number than that of a mirror
                    // that still runs.
                    claimed[0] = Math.max(System.currentTimeMillis(), state.number(Marker.OWNER) + 1);
                } else {
                    state.requireOwner(owner, pairing.name());
                }
                if (!isOwn && !(replaces && !hasClaimed)) {
                    requireEmpty(target, state);
                }
                Marker.State own = isOwn ? state : Marker.State.NONE;
                return Map.of(
                        Marker.KEYS, pairing.source().name(),
                        Marker.OWNER, claimed[0],
                        Marker.CURSOR, own.get(Marker.CURSOR),
                        Marker.UNTIL, own.number(Marker.UNTIL),
                        Marker.PHASE, state.is(Marker.ASKED) ? state.get(Marker.PHASE) : Marker.FOLLOWING);
            });
            hasClaimed = true;
        } catch (Target.Full e) {
            // Deletions may make room. The position then claims the marker.
        }
        owner = claimed[0];
    }

    /** Hosted servers may refuse CLIENT, so a refusal is only printed. */
    private void fence(Target target) throws IOException {
        try {
            target.fenceEarlierWriters();
        } catch (Target.Refusal e) {
            listener.message("warning: an earlier mirror may overwrite newer values, because " + e.getMessage());
        }
    }

    private void warn(Target target, Selection selection) throws IOException {
        pairing.warnOfOmissions(selection, listener);
        if (target.mayEvict()) {
            listener.message("warning: " + pairing.name() + " may evict keys; set its maxmemory-policy to noeviction");
        }
    }

    private void requireEmpty(Target target, Marker.State state) throws IOException {
        Set<Integer> used = target.usedDatabases();
        if (state.exists()) {
            throw new IllegalArgumentException(pairing.name() + " is a mirror of " + state.get(Marker.KEYS)
                    + ", not of " + pairing.source().name() + "; check --plain and --database, or use --replace");
        } else if (!used.isEmpty()) {
            throw new IllegalArgumentException(pairing.name() + " has keys in the databases " + used
                    + ", and is no mirror of this cluster; --replace overwrites or deletes them");
        }
    }
}
