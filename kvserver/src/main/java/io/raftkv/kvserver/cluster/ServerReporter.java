package io.raftkv.kvserver.cluster;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.PlacementSettings;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.ServerReport;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Informs the planner of the coordinator: about the zone of this server, and about the members that reply to it as a leader.
 *
 * <p>Threads: the control thread.
 */
public final class ServerReporter {
    private static final Logger LOG = LoggerFactory.getLogger(ServerReporter.class);

    private final ShardTable table;
    private final PlacementSettings placement;
    private final CoordinatorClient coordinator;

    /** Whether the coordinator has received the placement since the address was last bound. */
    private boolean isDescribed;

    public ServerReporter(ShardTable table, PlacementSettings placement, CoordinatorClient coordinator) {
        this.table = table;
        this.placement = placement;
        this.coordinator = coordinator.withRequestTimeoutMs(ServerReport.INTERVAL_MS);
    }

    boolean isSpare() {
        return placement.spare();
    }

    /** The address of this server was bound. Blocks until the coordinator has its zone, which a later {@code join} checks. */
    void bound(CoordinatorClient session) {
        isDescribed = false;
        describe(session, session.level());
    }

    /** Sends the zone as soon as the level of the cluster allows it. Blocks. */
    void describe(CoordinatorClient session, int level) {
        if (!isDescribed && level >= ServerReport.LEVEL) {
            session.describe(table.serverId(), placement);
            isDescribed = true;
        }
    }

    /** Sends a report if this server leads a shard. Does not block. */
    void report() {
        if (isDescribed && !table.led().isEmpty()) {
            send();
        }
    }

    /** Reports that this server waits for an address that belongs to another one. Blocks. */
    void claimAddress() {
        send().join();
    }

    /** The result never fails. The next report replaces a lost one. */
    private CompletableFuture<?> send() {
        ServerReport report = new ServerReport(
                table.serverId(),
                table.self(),
                placement.zone(),
                table.led().stream().map(ServerReporter::of).toList());
        return coordinator.call("SERVER.REPORT", report.format()).exceptionally(failure -> {
            LOG.debug("the coordinator has not received a report: {}", failure.getMessage());
            return RespValue.nil();
        });
    }

    private static ServerReport.Shard of(ShardGroup group) {
        GroupStatus status = group.group().status();
        List<Long> replying = status.configuration().members().stream()
                .filter(member -> !status.silent().contains(member))
                .map(ReplicaId::server)
                .toList();
        return new ServerReport.Shard(group.shard(), status.term(), replying);
    }
}
