package io.raftkv.kvserver.migration;

import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The connections of one client. It uses one server until that redirects it or fails. */
final class Caller {
    private static final Set<String> TEMPORARY = Set.of("UNKNOWN", "TRYAGAIN", "CLUSTERDOWN");

    private final SimulatedCluster cluster;
    private final Map<Integer, SimulatedConnection> connections = new TreeMap<>();
    private int server;

    Caller(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.server = cluster.anyServer();
    }

    /** Returns the connection to the present server. */
    SimulatedConnection connection() {
        return connections.compute(
                server,
                (id, old) -> old == null || old.isLost() ? cluster.server(id).connect(false) : old);
    }

    /** Sends a command, and follows redirections. */
    void call(String command, Consumer<RespValue> result) {
        connection().send(command, reply -> {
            if (codeOf(reply).equals("MOVED")) {
                server = Integer.parseInt(reply.errorMessage().replaceFirst(".*:", ""));
                cluster.world.after(SimWorld.millis(1), () -> call(command, result));
            } else if (!cluster.hasFaults && TEMPORARY.contains(codeOf(reply))) {
                throw cluster.world.failure("without any fault, " + command + " has received " + reply);
            } else {
                server = reply.isError() ? cluster.anyServer() : server;
                result.accept(reply);
            }
        });
    }

    /** Repeats a command until a shard has executed or refused it. */
    void repeat(String command, Consumer<RespValue> result) {
        call(command, reply -> {
            if (TEMPORARY.contains(codeOf(reply))) {
                cluster.world.after(SimWorld.millis(10), () -> repeat(command, result));
            } else {
                result.accept(reply);
            }
        });
    }

    /** Returns the code of an error, or an empty text. */
    static String codeOf(RespValue reply) {
        return reply instanceof RespValue.Error error ? error.code() : "";
    }
}
