package io.raftkv.callback;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The open elections of a client. During a pause, the client stands in none of them.
 *
 * <p>Threads: any.
 */
final class Elections implements Pausable {
    private final Claims claims;
    /** The claim of each election. */
    private final Map<Election, Claim> open = new LinkedHashMap<>();

    private boolean isPaused;

    Elections(Claims claims) {
        this.claims = claims;
    }

    /** Puts the claim of an election into its queue, now or after the pause. The future completes like {@link Claim#queued}. */
    CompletableFuture<Void> stand(Election election, Claim claim) {
        boolean mustWait;
        synchronized (this) {
            if (!claim.isRenounced()) {
                open.put(election, claim);
            }
            mustWait = isPaused;
        }
        if (mustWait) {
            claim.queued.complete(null);
            return claim.queued;
        }
        return claims.start(claim);
    }

    synchronized void remove(Election election) {
        open.remove(election);
    }

    @Override
    public CompletableFuture<Void> pause() {
        List<Election> all;
        synchronized (this) {
            isPaused = true;
            all = List.copyOf(open.keySet());
        }
        return CompletableFuture.allOf(
                all.stream().map(Election::beginResignation).toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public void resume() {
        List<Claim> waiting;
        synchronized (this) {
            waiting = isPaused ? List.copyOf(open.values()) : List.of();
            isPaused = false;
        }
        waiting.forEach(claims::start);
    }
}
