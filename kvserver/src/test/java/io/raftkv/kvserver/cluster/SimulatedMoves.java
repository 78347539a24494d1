package io.raftkv.kvserver.cluster;

import io.raftkv.protocol.Placement;
import io.raftkv.resp.RespValue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Runs the {@link Reconciler} of a simulated server, in place of {@link CoordinatorLink}. Each target of a move has room. */
public final class SimulatedMoves {
    private static final RespValue RESERVED = new RoomRequest.Verdict(true, Long.MAX_VALUE, "").toReply();

    private final Reconciler reconciler;

    public SimulatedMoves(ShardTable table) {
        reconciler = new Reconciler(
                table, (server, command) -> CompletableFuture.completedFuture(RESERVED), () -> {}, () -> {});
    }

    /** Takes the next step of each move. Must be called periodically. */
    public void round(Consumer<Placement> coordinator) {
        reconciler.askWhetherRemoved();
        reconciler.round(true);
        reconciler.reportPlacements(coordinator);
    }
}
