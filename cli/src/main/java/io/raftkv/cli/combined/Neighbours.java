package io.raftkv.cli.combined;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.config.NodeAddress;
import io.raftkv.protocol.ClusterInfo;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Asks the nodes that {@code --peers} and {@code --join} name, one after the other.
 *
 * <p>Threads: any, which it blocks for some seconds.
 */
record Neighbours(NodePlan plan) {
    private static final int REQUEST_MS = 5_000;

    /**
     * @param cluster empty if the node has none, or has not replied
     * @param state for messages
     */
    private record Answer(NodeAddress node, String cluster, String state) {}

    private Stream<Answer> answers() {
        return plan.founding().named().stream().map(this::ask);
    }

    private Answer ask(NodeAddress node) {
        ClientConfig config =
                plan.client().withCoordinators(List.of(node.coordinator())).withRequestTimeoutMs(REQUEST_MS);
        try (CoordinatorClient client = CoordinatorClient.open(config)) {
            ClusterInfo info = client.info();

            return new Answer(node, info.clusterId(), stateOf(info));
        } catch (CoordinatorException e) {
            return new Answer(node, "", stateOf(e));
        }
    }

    private String stateOf(ClusterInfo info) {
        if (info.leader() == null) {
            return info.clusterId().isEmpty() ? "waits too" : "reaches no majority";
        }
        return plan.peerKey() == null
                ? "has not accepted this node; if it has keys, add --key-file"
                : "has not accepted this node yet";
    }

    private static String stateOf(CoordinatorException failure) {
        return failure.is(CoordinatorException.UNREACHABLE) || failure.is(CoordinatorException.TIMEOUT)
                ? "does not reply"
                : "refuses this node: it has other keys, or that is its port for clients, and not the one of its address";
    }

    /** Returns why this node finds no cluster at them. */
    String describe() {
        return answers().map(answer -> answer.node() + " " + answer.state()).collect(Collectors.joining("; "));
    }

    /** @param own the id of the cluster of this node, or empty */
    Optional<NodeAddress> inOtherCluster(String own) {
        return answers()
                .filter(answer ->
                        !answer.cluster().isEmpty() && !answer.cluster().equals(own))
                .map(Answer::node)
                .findFirst();
    }
}
