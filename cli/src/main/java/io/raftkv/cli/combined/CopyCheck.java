package io.raftkv.cli.combined;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.cli.options.LocalNode;
import io.raftkv.config.HostPort;
import io.raftkv.config.NodeAddress;
import io.raftkv.kvserver.KvServer;
import io.raftkv.resp.RespClient;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the copy of a data folder away from the cluster while its original runs. Both have the same ids and keys, so the check must come
 * before the first message of Raft. While the original is down, a copy cannot be told from a folder that has moved.
 *
 * <p>Threads: one, which it blocks.
 */
record CopyCheck(NodePlan plan, NodeFolder folder) {
    private static final Logger LOG = LoggerFactory.getLogger(CopyCheck.class);
    private static final int REQUEST_MS = 3_000;
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** Returns when no other process is this node. Throws if one replies as this node. */
    void run(Consumer<String> messages) throws IOException, InterruptedException {
        NodeAddress stored = folder.state().address();
        if (stored == null || stored.equals(plan.founding().address()) && others().isEmpty()) {
            return;
        }
        long id = KvServer.idIn(folder.server());
        try (ClusterServers servers = new ClusterServers(plan.client())) {
            // The address in the folder is out of date if the other process has moved since the copy was made.
            Set<HostPort> earlier = new LinkedHashSet<>(List.of(stored.server()));
            addressInCluster(servers, id).ifPresent(earlier::add);
            earlier.remove(plan.founding().address().server());
            for (HostPort address : earlier) {
                Files.deleteIfExists(
                        folder.path().resolve(LocalNode.CLIENT_CONFIG)); // It would lead commands to the original.
                awaitEnd(servers, address, id, messages);
            }
        }
    }

    /** Returns the other members of the coordinator. */
    private List<HostPort> others() {
        return Objects.requireNonNullElse(plan.founding().known(), List.of());
    }

    /** Asks KV servers, which reply at once also when the coordinator has no majority. */
    private Optional<HostPort> addressInCluster(ClusterServers servers, long id) {
        Pattern own = Pattern.compile("^" + KvServer.nodeIdOf(id) + " (\\S+)@", Pattern.MULTILINE);
        return others().stream()
                .flatMap(other -> ask(servers, NodeAddress.ofCoordinator(other).server(), "NODES").stream())
                .flatMap(nodes -> own.matcher(nodes).results())
                .map(line -> HostPort.parse(line.group(1)))
                .findFirst();
    }

    private void awaitEnd(ClusterServers servers, HostPort address, long id, Consumer<String> messages)
            throws InterruptedException {
        Optional<String> own = Optional.of(KvServer.nodeIdOf(id));
        for (boolean isFirst = true; !ask(servers, address, "MYID").equals(own); isFirst = false) {
            if (!hasSession(address, id)) {
                return;
            } else if (isFirst) {
                messages.accept("waiting until the session of this node at " + address
                        + " has ended; if it runs there, this data folder is a copy");
            }
            Poll.pause(PAUSE);
        }
        throw new IllegalArgumentException(
                folder.path() + " is a copy of the data folder of the node that runs at " + address
                        + ". To move that node, stop it first. For a further node, name an empty folder by --data."
                        + " For a second cluster with the same data, use raftkv backup and restore");
    }

    /** The cluster may reach an original that this machine does not. */
    private boolean hasSession(HostPort address, long id) {
        if (others().isEmpty()) {
            return false;
        }
        try (CoordinatorClient client =
                CoordinatorClient.open(plan.client().withCoordinators(others()).withRequestTimeoutMs(REQUEST_MS))) {
            return client.servers().getOrDefault(address.toString(), 0L) == id
                    && client.clusterNodes().stream()
                            .anyMatch(node -> node.isUp() && node.address().equals(address.toString()));
        } catch (CoordinatorException e) {
            LOG.info(
                    "could not ask the coordinator about {}, and its majority may need this node: {}",
                    address,
                    e.getMessage());
            return false;
        }
    }

    /** Returns the reply to a subcommand of CLUSTER; empty if no server of this cluster sends one. */
    private Optional<String> ask(ClusterServers servers, HostPort server, String subcommand) {
        RespClient.Options options = plan.client().access().applyTo(ServerLink.OPTIONS);
        return RespClient.connect(servers.loops(), server.host(), server.port(), options)
                .thenCompose(client -> client.send(ServerLink.bytes("CLUSTER", subcommand))
                        .whenComplete((reply, failure) -> client.close()))
                .thenApply(reply -> Optional.of(reply.asText()))
                .orTimeout(REQUEST_MS, TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    LOG.debug("{} did not reply to CLUSTER {}: {}", server, subcommand, failure.toString());
                    return Optional.empty();
                })
                .join();
    }
}
