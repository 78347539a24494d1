package io.raftkv.testing;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.RaftClientImp;
import io.raftkv.callback.ServiceClient;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.protocol.FeatureLevel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A real coordinator in the process of a test, on free ports and in a temporary folder.
 *
 * <pre>{@code
 * try (TestingCoordinator coordinator = TestingCoordinator.start();
 *         ServiceClient service = ServiceClient.connect(coordinator.clientConfig())) {
 *     FencedLock lock = service.lock("invoice-7");
 *     coordinator.endSession(service);
 *     assertFalse(lock.isHeld());
 * }
 * }</pre>
 *
 * <p>A fault names a client, or the id of one of its sessions: {@link RaftClientImp#sessionId} and {@link io.raftkv.callback.Holder#session}
 * return one. The client may run in another process. A method that waits fails with an {@link IllegalStateException} after a minute.
 *
 * <p>Threads: any.
 */
public final class TestingCoordinator implements AutoCloseable {
    private static final int MAX_NODES = 9;

    private final Sandbox sandbox;
    private final List<HostPort> members;
    private final String clusterName = "testing-" + UUID.randomUUID();
    private final Partitions partitions = new Partitions();
    /** The session by which a client was cut off. The client may have lost it in the same moment, and gets no other one. */
    private final Map<ServiceClient, Long> cutOff = new HashMap<>();

    private final Servers<Coordinator> nodes;
    private final ClientConfig clientConfig;
    private final Path configFile;
    private final CoordinatorClient operator;

    TestingCoordinator(Sandbox sandbox, int size, int shards) {
        if (size < 1 || size > MAX_NODES) {
            throw new IllegalArgumentException(
                    "a coordinator cannot have " + size + " nodes; allowed: 1 to " + MAX_NODES);
        }
        this.sandbox = sandbox;
        members = Stream.generate(sandbox::freeAddress).limit(size).toList();
        nodes = new Servers<>(
                sandbox, members, address -> startNode(address, shards), Coordinator::close, Coordinator::failure);
        try {
            List<HostPort> relays = new ArrayList<>();
            for (HostPort member : members) {
                relays.add(sandbox.own(new Relay(member, partitions)).address());
            }
            clientConfig = ClientConfig.of(relays);
            configFile = Files.writeString(sandbox.file("client.yaml"), "ip: " + relays + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        operator = sandbox.own(CoordinatorClient.open(
                ClientConfig.of(members).withRequestTimeoutMs((int) Servers.PATIENCE.toMillis())));
        startStopped();
    }

    /** Starts one node. Returns when the coordinator serves clients. */
    public static TestingCoordinator start() {
        return start(1);
    }

    /**
     * Starts several nodes. Returns when the coordinator serves clients.
     *
     * @param nodes 1 to 9. With three, the coordinator survives {@link #stopLeader}
     */
    public static TestingCoordinator start(int nodes) {
        return Sandbox.openUntilExit(sandbox -> new TestingCoordinator(sandbox, nodes, 1), TestingCoordinator::close);
    }

    private Coordinator startNode(HostPort address, int shards) throws IOException {
        return Coordinator.start(CoordinatorConfig.builder()
                .set("ip", address)
                .set("member", members) // Without this list, a node searches for others by multicast.
                .set("clusterName", clusterName)
                .set("shards", shards)
                .set("data", sandbox.file("node-" + address.port()))
                .build());
    }

    /** Returns the default settings with the addresses of this coordinator, for any number of clients. */
    public ClientConfig clientConfig() {
        return clientConfig;
    }

    /** Returns the addresses as {@code ip:port,ip:port}, for {@code RAFTKV_COORDINATORS} or Spring's {@code raftkv.coordinators}. */
    public String addresses() {
        return clientConfig.coordinators().stream().map(HostPort::toString).collect(Collectors.joining(","));
    }

    /** Returns a file with {@link #clientConfig}, for the system property {@code raftkv.config}. */
    public Path configFile() {
        return configFile;
    }

    /** Ends the session of a client as {@link #endSession(long)} does. Also waits until the client has noticed it, unless it is cut off. */
    public synchronized void endSession(ServiceClient client) {
        long session = sessionOf(client);
        endSession(session);
        if (!partitions.isCutOff(session)) {
            nodes.await("the client to notice the end of its session", () -> client.sessionId() != session);
        }
    }

    /**
     * Ends a session now, with its locks, leaderships, membership and owned slots. Has no effect if the session has ended. A successor may begin
     * before the client has noticed the end, as if the client's process had stood still.
     *
     * @throws IllegalArgumentException if no client of this coordinator has had the session
     * @throws IllegalStateException if no majority of the nodes runs
     */
    public synchronized void endSession(long session) {
        sandbox.checkOpen();
        nodes.checkMajority();
        partitions.check(session);
        try {
            operator.call("SESSION.CLOSE", Long.toString(session)).join();
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof CoordinatorException refusal
                    && refusal.code().equals(CoordinatorException.SESSION_EXPIRED))) {
                throw new IllegalStateException("cannot end session " + session, e.getCause());
            }
        }
        partitions.disconnect(session); // The client need not wait for its next heartbeat.
    }

    /** See {@link #cutOff(long)}. */
    public synchronized void cutOff(ServiceClient client) {
        long session = sessionOf(client);
        cutOff(session);
        cutOff.put(client, session);
    }

    /**
     * Cuts the client of a session off from all nodes, until {@link #reconnect(long)}. The client is suspended, and its session ends after its
     * time-out. Other clients are not affected.
     *
     * @throws IllegalArgumentException if no client of this coordinator has had the session
     */
    public void cutOff(long session) {
        partitions.cutOff(session);
    }

    /** See {@link #reconnect(long)}. */
    public synchronized void reconnect(ServiceClient client) {
        reconnect(sessionOf(client));
        cutOff.remove(client);
    }

    /**
     * Lets the client of a session reach the nodes again. The client connects within half a second, and then resumes its session or notices the
     * end.
     *
     * @throws IllegalArgumentException if no client of this coordinator has had the session
     */
    public void reconnect(long session) {
        partitions.reconnect(session);
    }

    /** Waits for the session: a client has none for a moment after a loss. */
    private long sessionOf(ServiceClient client) {
        long[] session = {0};
        nodes.await("a session of the client, which may be closed", () -> {
            long present = client.sessionId();
            session[0] = present != 0 ? present : cutOff.getOrDefault(client, 0L);
            return session[0] != 0;
        });
        return session[0];
    }

    /**
     * Stops the node that leads. If a majority of the nodes remains, returns when another node leads. Otherwise the coordinator serves no client
     * until {@link #startStopped}.
     *
     * @throws IllegalStateException if no majority of the nodes runs
     */
    public synchronized void stopLeader() {
        sandbox.checkOpen();
        nodes.checkMajority();
        nodes.stop(awaitLeader());
        if (nodes.hasMajority()) {
            awaitLeader();
        }
    }

    /** Starts all stopped nodes with their addresses and data. Returns when the coordinator serves clients. */
    public synchronized void startStopped() {
        sandbox.checkOpen();
        nodes.start();
        awaitLeader();
        nodes.await("the newest feature level", () -> operator.level() == FeatureLevel.own());
    }

    private HostPort awaitLeader() {
        List<HostPort> leaders = new ArrayList<>();
        nodes.await("a leader of the coordinator", () -> {
            leaders.clear();
            nodes.running().values().stream().filter(Coordinator::leads).forEach(node -> leaders.add(node.address()));
            return leaders.size() == 1;
        });
        return leaders.get(0);
    }

    /** Returns a client that no test can cut off. */
    CoordinatorClient operator() {
        return operator;
    }

    /** Stops all nodes, and deletes their data. */
    @Override
    public synchronized void close() {
        sandbox.close();
    }
}
