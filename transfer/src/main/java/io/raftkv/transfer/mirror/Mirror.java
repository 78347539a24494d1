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

    /** @param replaces whether foreign data may be deleted at the start */
    public Mirror(TransferListener listener, Pairing pairing, boolean replaces) {
        this.listener = listener;
        this.pairing = pairing;
        this.replaces = replaces;
    }

    /** Returns after a switch. A failure at the start ends the mirror, and so does one that would come again. */
    public void run() throws IOException {
        long pauseMs = FIRST_PAUSE_MS;
        boolean wasRefused = false;
        while (true) {
            MirrorSession session = null;
            try (Target target = Target.forMirror(pairing)) {
                Marker marker = new Marker(pairing, target);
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
                        session = new MirrorSession(listener, pairing, selection, feed, target, owner);
                        session.run(wasRefused);
                    }
                }
                pairing.deleteBookmark(listener);
                return;
            } catch (IOException e) {
                boolean hasAdvanced = session != null && session.hasAdvanced();
                boolean isRefusal = e instanceof Target.Refusal;
                boolean lasts = isRefusal ? wasRefused && !hasAdvanced : lacksRight(e);
                if (owner == 0 || lasts || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                wasRefused = isRefusal;
                pauseMs = hasAdvanced ? FIRST_PAUSE_MS : Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
                listener.message(FailureText.of(e) + "; trying again in " + pauseMs + " ms");
                Poll.pauseIo(Duration.ofMillis(pauseMs));
            }
        }
    }

    private static boolean lacksRight(@Nullable Throwable failure) {
        return failure instanceof ServerLink.ErrorReply reply
                ? reply.code().equals("NOPERM")
                : failure != null && lacksRight(failure.getCause());
    }

    /** Makes this process the owner of the marker, and ends the hold of a switch. */
    private void claim(Target target, Marker marker) throws IOException {
        boolean isFirst = owner == 0;
        long[] claimed = {owner};
        marker.change(state -> {
            boolean isOwn = state.get(Marker.KEYS).equals(pairing.source().name());
            if (state.is(Marker.SWITCHED)) {
                throw new IllegalArgumentException(pairing.name() + " was " + state.get(Marker.PHASE)
                        + ", so its data are live. To overwrite them, delete its key " + marker.name()
                        + ", and use --replace");
            } else if (isFirst) {
                // The clock, because the target may go back to a file with a lower number than that of a mirror that
                // still runs.
                claimed[0] = Math.max(System.currentTimeMillis(), state.number(Marker.OWNER) + 1);
            } else {
                MirrorSession.requireOwner(state, owner, pairing);
            }
            if (!isOwn && !(isFirst && replaces)) {
                requireEmpty(target, state);
            }
            return Map.of(
                    Marker.KEYS,
                    pairing.source().name(),
                    Marker.OWNER,
                    claimed[0],
                    Marker.CURSOR,
                    isOwn ? state.get(Marker.CURSOR) : "",
                    Marker.PHASE,
                    state.is(Marker.ASKED) ? state.get(Marker.PHASE) : Marker.FOLLOWING);
        });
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
                    + ", and is no mirror of this cluster; --replace deletes them first");
        }
    }
}
