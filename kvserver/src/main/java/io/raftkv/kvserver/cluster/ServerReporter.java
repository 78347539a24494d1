package io.raftkv.kvserver.cluster;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.PlacementSettings;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.ServerLoad;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.ShardLoad;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.MembershipGoal;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Informs the planner of the coordinator: about the zone and the load of this server, and about the members that reply to it as a leader.
 *
 * <p>Threads: the control thread.
 */
public final class ServerReporter {
    private static final Logger LOG = LoggerFactory.getLogger(ServerReporter.class);

    /** Measures the load. */
    public interface Survey {
        /** Passes the load of each of these shards to {@code loads}, and returns that of the server. Does not wait for a loop. */
        ServerLoad measure(List<ShardGroup> led, BiConsumer<ShardGroup, ShardLoad> loads);
    }

    private final ShardTable table;
    private final PlacementSettings placement;
    private final boolean isNode;
    private final CoordinatorClient coordinator;

    /** Whether the coordinator has received the placement since the address was last bound. */
    private boolean isDescribed;

    private @Nullable Survey survey;

    /** @param isNode whether this server is a part of {@code raftkv node} */
    public ServerReporter(
            ShardTable table, PlacementSettings placement, boolean isNode, CoordinatorClient coordinator) {
        this.isNode = isNode;
        this.table = table;
        this.placement = placement;
        this.coordinator = coordinator.withRequestTimeoutMs(ServerReport.INTERVAL_MS);
    }

    /** Sets the source of the loads in later reports. Threads: before the first report. */
    public void use(Survey source) {
        survey = source;
    }

    boolean isSpare() {
        return placement.spare() || isNode;
    }

    /** Binds the address of this server, and returns the key of the cluster. Blocks until the coordinator has its zone, which a later {@code join} checks. */
    String bind(CoordinatorClient session) {
        String key = isNode
                ? session.bindNode(table.self(), table.serverId())
                : session.bind(table.self(), table.serverId());
        isDescribed = false;
        describe(session, session.level());
        return key;
    }

    boolean isNode() {
        return isNode;
    }

    /** Sends the zone as soon as the level of the cluster allows it. Blocks. */
    void describe(CoordinatorClient session, int level) {
        if (!isDescribed && Feature.ZONES.isIn(level)) {
            session.describe(table.serverId(), placement);
            isDescribed = true;
        }
    }

    /** Sends a report. Does not block. */
    void report() {
        if (isDescribed && survey != null) {
            List<ServerReport.Shard> led = new ArrayList<>();
            ServerLoad load = survey.measure(table.led(), (shard, its) -> led.add(of(shard, its)));
            send(led, load);
        }
    }

    /** Reports that this server waits for an address that belongs to another one, and how much it can take. Blocks. */
    void claimAddress() {
        send(List.of(), survey == null ? null : survey.measure(List.of(), (shard, load) -> {}))
                .join();
    }

    /** The result never fails. The next report replaces a lost one. */
    private CompletableFuture<?> send(List<ServerReport.Shard> led, @Nullable ServerLoad load) {
        ServerReport report = new ServerReport(table.serverId(), table.self(), placement.zone(), led, load);
        return coordinator.call("SERVER.REPORT", report.format()).exceptionally(failure -> {
            LOG.debug("the coordinator has not received a report: {}", failure.getMessage());
            return RespValue.nil();
        });
    }

    private ServerReport.Shard of(ShardGroup group, ShardLoad load) {
        GroupStatus status = group.group().status();
        List<Long> replying = status.configuration().members().stream()
                .filter(member -> !status.silent().contains(member))
                .map(ReplicaId::server)
                .toList();
        MembershipGoal goal = table.state().goal(group.shard());
        boolean isReached =
                status.configurationIndex() <= status.commitIndex() && goal.isReached(status.configuration());
        return new ServerReport.Shard(group.shard(), status.term(), replying, load, isReached ? goal.version() : 0);
    }
}
