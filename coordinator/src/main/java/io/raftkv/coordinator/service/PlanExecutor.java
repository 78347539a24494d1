package io.raftkv.coordinator.service;

import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.plan.Balancer;
import io.raftkv.coordinator.plan.GroupPlanner;
import io.raftkv.coordinator.plan.GroupUse;
import io.raftkv.coordinator.plan.LoadWatch;
import io.raftkv.coordinator.plan.MemberPlanner;
import io.raftkv.coordinator.plan.Planner;
import io.raftkv.coordinator.plan.Room;
import io.raftkv.coordinator.plan.ServerWatch;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Inventory;
import io.raftkv.coordinator.state.Node;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ServerReport;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the reports of the KV servers, asks the planners and the {@link Balancer} each second, and proposes one action. A
 * replacement comes first. Acts on the leader. A new leader begins without reports, so the time until a replacement starts again.
 *
 * <p>Threads: the group's loop.
 */
final class PlanExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(PlanExecutor.class);
    private static final long INTERVAL_MS = 1_000;

    private final RaftGroup group;
    private final CoordinatorState state;
    private final DiscoveredPeers peers;

    private ServerWatch watch = new ServerWatch();
    private LoadWatch loads = new LoadWatch();
    private boolean leading;
    private boolean isProposing;
    private long lastCheckMs;

    private volatile Figures figures = Figures.NONE;

    /**
     * @param spares the number of spare servers that are up
     * @param lastActionMs when a server was last replaced, in ms since 1970; 0 for never
     */
    record Figures(long spares, long lastActionMs) {
        static final Figures NONE = new Figures(0, 0);
    }

    PlanExecutor(RaftGroup group, CoordinatorState state, DiscoveredPeers peers) {
        this.peers = peers;
        this.group = group;
        this.state = state;
        this.lastCheckMs = nowMs();
    }

    /** @param now whether this node leads and has applied all earlier commands */
    void leading(boolean now) {
        leading = now;
        watch = new ServerWatch();
        loads = new LoadWatch();
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(group.loop().nowNanos());
    }

    void add(ServerReport report) {
        watch.add(report, nowMs());
        loads.add(report, nowMs());
    }

    /** Returns the reply to {@code NODE.LIST}. */
    RespValue nodes() {
        return state.nodes(watch::reachedVersion);
    }

    Plan plan() {
        Inventory cluster = state.inventory();
        List<Plan.Server> servers = cluster.servers().values().stream()
                .filter(server -> server.gid() != 0 || server.isUp())
                .map(server ->
                        new Plan.Server(server.address(), server.gid(), server.zone(), server.isSpare(), server.isUp()))
                .toList();
        List<GroupUse> groups = loads.update(cluster, nowMs());
        Balancer.Decision balance = Balancer.plan(cluster, groups, group.clusterTimeMs());
        List<Plan.Step> steps = new ArrayList<>(replacements(cluster).steps());
        steps.addAll(groups(cluster).steps());
        steps.addAll(balance.steps());
        return new Plan(
                cluster.replaceAfterMs(),
                servers,
                steps,
                state.plannerActions(),
                cluster.balancing().settings(),
                groups.stream().map(GroupUse::summary).toList(),
                List.copyOf(cluster.balancing().pins().keySet()),
                balance.hotKeys());
    }

    private Planner.Decision replacements(Inventory cluster) {
        return Planner.plan(cluster, watch.update(cluster, nowMs()), room(cluster));
    }

    /** Servers of earlier levels do not report how much they may evict. */
    private Room room(Inventory cluster) {
        return Feature.ROOM_FOR_REPLICAS.isIn(state.level()) ? loads.room(cluster, nowMs()) : Room.UNKNOWN;
    }

    /** Returns OK, or the refusal of a command that would send shards to a server without room for them. */
    RespValue fit(Command command) {
        String shortage = shortage(state.inventory(), command);
        return shortage == null ? RespValue.ok() : RespValue.error("REFUSED " + shortage);
    }

    private @Nullable String shortage(Inventory cluster, Command command) {
        return room(cluster).shortage(cluster, state.inventoryAfter(command));
    }

    private GroupPlanner.Decision groups(Inventory cluster) {
        return GroupPlanner.plan(cluster, state.coordinatorMembers().members(), command -> shortage(cluster, command));
    }

    private MemberPlanner members(Inventory cluster) {
        List<Node> waiting = peers.announcements().stream()
                .filter(peer -> peer.stage() == NodeAnnouncement.Stage.NEW)
                .map(NodeAnnouncement::node)
                .toList();
        return new MemberPlanner(cluster, state.coordinatorMembers(), peers.reachable(), waiting);
    }

    private @Nullable Command decide(Inventory cluster) {
        List<GroupUse> groups = loads.update(cluster, nowMs());
        return Optional.<Command>ofNullable(replacements(cluster).action())
                .or(() -> Optional.ofNullable(groups(cluster).action()))
                .or(() -> Optional.ofNullable(members(cluster).plan()))
                .orElseGet(() ->
                        Balancer.plan(cluster, groups, group.clusterTimeMs()).action());
    }

    /** Threads: any. */
    Figures figures() {
        return figures;
    }

    /** Returns the time until {@link #tick} has work. */
    long pauseNanos() {
        if (!Feature.ZONES.isIn(state.level())) {
            return TimeUnit.MILLISECONDS.toNanos(INTERVAL_MS);
        }
        return state.awaitsFirstGroup() ? 0 : TimeUnit.MILLISECONDS.toNanos(lastCheckMs + INTERVAL_MS - nowMs());
    }

    /** To be called after {@link #pauseNanos}, or earlier. */
    void tick() {
        // A new cluster of nodes serves only when it has its first group.
        boolean isDue = nowMs() - lastCheckMs >= INTERVAL_MS || state.awaitsFirstGroup();
        if (!Feature.ZONES.isIn(state.level()) || !isDue) {
            return;
        }
        lastCheckMs = nowMs();
        Inventory cluster = state.inventory();
        figures = new Figures(cluster.spares().size(), state.lastReplacementMs());
        Command action = leading ? decide(cluster) : null;
        if (action != null && !isProposing) {
            propose(action);
        }
    }

    private static String describe(Command.ChangeNodes change) {
        String leaves = "node " + Long.toHexString(change.leaves());
        return change.joins() == null
                ? "remove " + leaves + " from the coordinator"
                : "add " + change.joins() + " to the coordinator"
                        + (change.leaves() == 0 ? "" : " in place of " + leaves);
    }

    private void propose(Command action) {
        String what =
                action instanceof Command.Planned planned ? planned.action() : describe((Command.ChangeNodes) action);
        String why = action instanceof Command.Planned planned ? planned.reason() : "it follows the groups";
        isProposing = true;
        group.propose(SessionCommand.plain(CommandCodec.encode(action)), new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                isProposing = false;
                if (result instanceof RespValue.Error refusal) {
                    LOG.info("did not {}: {}", what, refusal.message());
                } else if (action instanceof Command.ReplaceDead) {
                    LOG.warn("decided to {}: {}; its shards move now", what, why);
                } else {
                    LOG.info("decided to {}: {}", what, why);
                }
            }

            @Override
            public void failed(RaftException failure) {
                isProposing = false;
                LOG.info("could not {} ({}); the leader decides again", what, failure.getMessage());
            }
        });
    }
}
