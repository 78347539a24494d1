package io.raftkv.cli.combined;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.config.HostPort;
import io.raftkv.config.NodeAddress;
import io.raftkv.kvserver.KvServer;
import io.raftkv.protocol.CoordinatorNodes;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Follows the cluster for one node: remembers the coordinator's members for the next start, and says when the state of the node changes.
 *
 * <p>Threads: one at a time, which it blocks; {@link #member} any.
 */
final class NodeWatch {
    private static final int USUAL_FAILURES = 3;

    /** A node that is the only server of its cluster leaves out so many checks. A second server ends that at once. */
    private static final int SKIPPED_ALONE = 9;

    private final NodePlan plan;
    private final NodeFolder folder;
    private final NodeCoordinator coordinator;
    private final KvServer server;
    private final CoordinatorClient client;
    private final Consumer<String> messages;

    private final CompletableFuture<String> waitsForOthers = new CompletableFuture<>();

    private volatile HostPort member;
    private @Nullable String said;
    private int failures;
    private int toSkip;

    /** @param said what the node says anyway at its start, or null */
    NodeWatch(
            NodePlan plan,
            NodeFolder folder,
            NodeCoordinator coordinator,
            KvServer server,
            CoordinatorClient client,
            Consumer<String> messages,
            @Nullable String said) {
        this.plan = plan;
        this.folder = folder;
        this.coordinator = coordinator;
        this.server = server;
        this.client = client;
        this.messages = messages;
        this.said = said;
        this.member = plan.founding().address().coordinator();
    }

    /** Returns a member of the coordinator that has replied lately: the own one if possible. */
    HostPort member() {
        return member;
    }

    /** @param isListening whether the node has said where it listens. That comes before its place in the cluster */
    void check(boolean isListening) throws IOException {
        coordinator.count();
        if (toSkip > 0 && server.isOnlyServer()) {
            toSkip--;
            return;
        }
        toSkip = 0;
        List<String> missing = coordinator.missingFounders();
        if (!missing.isEmpty()) {
            sayWaiting("waiting for " + String.join(" and ", missing) + " to found the cluster");
            return;
        }
        try {
            follow(client.nodes());
            if (server.isAddressTaken()) {
                sayWaiting(
                        "this node has lost its data; waiting until the others give it its place again. If that lasts, see: raftkv ctl plan");
            } else if (server.clusterId().isEmpty()) {
                failed();
                return;
            } else if (isListening) {
                String status = NodeStatus.of(plan.founding().address(), client.clusterNodes());
                say(status);
                toSkip = NodeStatus.ALONE.equals(status) ? SKIPPED_ALONE : 0;
            }
            failures = 0;
        } catch (CoordinatorException e) {
            failed();
        }
    }

    /** A few failures are usual during a start or an election. */
    private void failed() {
        if (++failures >= USUAL_FAILURES && !Thread.currentThread().isInterrupted()) {
            sayWaiting(waiting());
        }
    }

    private String waiting() {
        NodeFolder.State state = folder.state();
        if (state.stage() == NodeFolder.Stage.MEMBER) {
            return "waiting for a majority of the coordinator's nodes, which are " + nodesOf(state.coordinators());
        }
        return plan.founding().named().isEmpty()
                ? "waiting for the own coordinator node"
                : "waiting to join: " + new Neighbours(plan).describe();
    }

    private static String nodesOf(List<HostPort> coordinators) {
        return coordinators.stream()
                .map(node -> NodeAddress.ofCoordinator(node).toString())
                .collect(Collectors.joining(", "));
    }

    private void follow(CoordinatorNodes nodes) throws IOException {
        NodeAddress self = plan.founding().address();
        List<HostPort> members =
                addresses(nodes, row -> row.isVoter() || row.state().equals("unreachable"));
        List<HostPort> up = addresses(nodes, CoordinatorNodes.Row::isVoter);
        if (!up.isEmpty()) {
            member = up.contains(self.coordinator()) ? self.coordinator() : up.get(0);
        }
        NodeFolder.State known = new NodeFolder.State(NodeFolder.Stage.MEMBER, self, members);
        NodeFolder.State before = folder.state();
        if (before.stage() != NodeFolder.Stage.IMPORTING && !server.clusterId().isEmpty() && !known.equals(before)) {
            folder.store(known);
            folder.storeClientConfig(members, plan.peerKey());
        }
        coordinator.renewIfRemoved(nodes, members);
    }

    private static List<HostPort> addresses(CoordinatorNodes nodes, Predicate<CoordinatorNodes.Row> filter) {
        return nodes.nodes().stream()
                .filter(filter)
                .map(row -> HostPort.parse(row.address()))
                .distinct()
                .toList();
    }

    /** Completes with the reason when the node first has to wait for other nodes. Threads: any. */
    CompletableFuture<String> waitsForOthers() {
        return waitsForOthers;
    }

    private void sayWaiting(String reason) {
        say(reason);
        if (!plan.founding().isAlone()) {
            waitsForOthers.complete(reason);
        }
    }

    private void say(@Nullable String state) {
        if (state != null && !state.equals(said)) {
            said = state;
            messages.accept(state);
        }
    }
}
