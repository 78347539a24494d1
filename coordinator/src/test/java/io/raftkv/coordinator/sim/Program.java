package io.raftkv.coordinator.sim;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.NonBlocking;
import io.raftkv.config.HostPort;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespClient;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A process of the service, from its start to its end. */
abstract class Program {
    static final String SERVICE = "service";

    final ServiceSimulation run;
    final SimWorld world;
    final Machine machine;
    final String address;
    final Route route;
    /** The cluster that has last resumed a session of this program. */
    int cluster;

    private final List<SimConnection> connections = new ArrayList<>();

    Program(ServiceSimulation run, String address) {
        this.run = run;
        this.address = address;
        world = run.world;
        route = new Route(world);
        machine = new Machine(world, address);
        machine.afterTask = () -> {
            List.copyOf(connections).stream()
                    .filter(connection -> !connection.flush())
                    .forEach(connections::remove);
            run.checkSafety();
        };
        machine.within(300, this::start);
    }

    /** Connects. Threads: the loop. */
    abstract void start();

    /** Returns 0 if there is none. */
    abstract long sessionId();

    /** Checks what the program knows, when the faults have ended long ago. */
    abstract void checkAtEnd(Set<String> members);

    final CoordinatorClient newClient() {
        String nodes = IntStream.rangeClosed(1, SimCoordinator.NODES)
                .mapToObj(SimCoordinator::address)
                .collect(Collectors.joining(","));
        ClientConfig config = ClientConfig.of(nodes).withService(SERVICE).withSessionTimeoutMs(run.sessionTimeoutMs);
        return NonBlocking.coordinator(config, machine.nettyLoop, machine::nowNanos, world.random.split(), this::dial);
    }

    private CompletableFuture<RespClient> dial(HostPort address, RespClient.Options options) {
        CompletableFuture<SimConnection> connected = new CompletableFuture<>();
        machine.within(2, () -> {
            SimCoordinator server = run.node(address.port());
            if (server.machine.process.alive()) {
                SimConnection connection = new SimConnection(this, server, address.port(), run.count("connections"));
                connections.add(connection);
                connected.complete(connection);
            } else {
                connected.completeExceptionally(new ConnectException(address + " refused the connection"));
            }
        });
        return connected.thenCompose(connection -> connection.open(options));
    }

    final void resetConnections() {
        List.copyOf(connections).forEach(SimConnection::closeFromServer);
    }

    final void kill() {
        machine.process.kill();
        connections.forEach(SimConnection::closeFromClient);
    }

    private static String beginning(Object value) {
        String text = value.toString();
        return text.substring(0, Math.min(text.length(), 500));
    }

    final void expect(String what, Object actual, Object expected) {
        if (!actual.equals(expected)) {
            throw world.failure(
                    this + ": " + what + " is " + beginning(actual) + ", and should be " + beginning(expected));
        }
    }

    @Override
    public final String toString() {
        return address;
    }
}
