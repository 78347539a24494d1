package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The claims of a client to elections and locks. An event reaches its claim directly, however many there are.
 *
 * <p>Threads: any may call {@link #create}, {@link #start} and {@link #withdraw}. The rest is for the client's event loop.
 */
final class Claims implements SessionKeeper.Dependent {
    private final SessionKeeper keeper;
    private final AtomicLong lastNumber = new AtomicLong();
    private final Map<Long, Claim> byNumber = new LinkedHashMap<>();
    private boolean isStopped;

    Claims(SessionKeeper keeper) {
        this.keeper = keeper;
    }

    Claim create(Claim.Role role, Runnable onChange) {
        return new Claim(keeper, lastNumber.incrementAndGet(), role, onChange);
    }

    /** Puts a claim into its queue. The future completes like {@link Claim#queued}. */
    CompletableFuture<Void> start(Claim claim) {
        return keeper.onLoop(() -> {
            EventSession session = keeper.session();
            if (isStopped) {
                claim.stop();
            } else if (!claim.isRenounced()) {
                byNumber.put(claim.number(), claim);
                if (session != null) {
                    claim.restore(session);
                }
            }
            return claim.queued;
        });
    }

    /** Takes a claim out of its queue. */
    CompletableFuture<Void> withdraw(Claim claim) {
        claim.renounce();
        return keeper.onLoop(() -> {
            byNumber.remove(claim.number());
            return claim.leave();
        });
    }

    private List<Claim> all() {
        return List.copyOf(byNumber.values());
    }

    @Override
    public void restore(EventSession session) {
        all().forEach(claim -> claim.restore(session));
    }

    @Override
    public void event(long seq, String kind, List<RespValue> args) {
        Claim claim = kind.equals("granted") ? byNumber.get(args.get(0).asLong()) : null;
        EventSession session = keeper.session();
        if (claim != null && session != null) {
            claim.granted(session, args.get(1).asLong());
        }
    }

    @Override
    public void leaseChanged() {
        all().forEach(Claim::leaseChanged);
    }

    @Override
    public CompletableFuture<?> stop() {
        isStopped = true;
        all().forEach(Claim::stop);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void giveBack() {
        all().stream().filter(Claim::isRenounced).forEach(this::withdraw);
    }
}
