package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.migration.KeyspaceHistory.Call;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * One run in which clients take, poll and release locks, so that about every second write changes nothing (docs/adr/0053). They use the cluster
 * port, a shared database and a whole one, under splits and faults. The history of each key must be linearizable, with pipelines in their order.
 *
 * <p>Each visit is a new client at any server. So a leader that was paused or cut off still gets commands when another one has replaced it.
 */
final class TrySimulation {
    private static final long BUSY_NANOS = SimWorld.seconds(4);
    private static final List<String> KEYS_OF_CLUSTER = List.of("a", "b", "c", "d");
    private static final List<String> KEYS_OF_WHOLE = List.of("x", "y", "z");

    /** How a client reaches its keys. */
    enum Way {
        CLUSTER_PORT,
        SHARED_DATABASE,
        WHOLE_DATABASE;

        SimulatedConnection connect(SimulatedServer server) {
            SimulatedConnection connection = server.connect(this != CLUSTER_PORT);
            if (this == WHOLE_DATABASE) {
                connection.send("SELECT 1", reply -> {});
            }
            return connection;
        }

        List<String> keys() {
            return this == WHOLE_DATABASE ? KEYS_OF_WHOLE : KEYS_OF_CLUSTER;
        }
    }

    private final SimWorld world;
    private final SimulatedCluster cluster;
    private final KeyspaceHistory history;
    private final SlotChecks checks;
    private final long endNanos;

    /** The server and the key of each open visit. One visit for each pair keeps the history easy to check. */
    private final Set<String> open = new HashSet<>();

    /** By key: the value of the last claim. */
    private final Map<String, String> claims = new HashMap<>();

    private int clients;
    private int values;

    /** @param trace receives the events, or null */
    TrySimulation(long seed, PrintStream trace) {
        world = new SimWorld(seed, trace);
        cluster = AcrossSimulation.sharing(world, 1 + world.random.nextInt(2));
        history = new KeyspaceHistory(world, false) {
            @Override
            public String key(Call call) {
                String[] words = call.commands().get(0).split(" ", -1);
                return words[words[0].equals("EVAL") ? 3 : 1];
            }
        };
        checks = new SlotChecks(cluster);
        endNanos = world.nowNanos() + BUSY_NANOS;
    }

    /** Throws a {@link io.raftkv.raft.sim.SimFailure} if a check fails. */
    KeyspaceHistory run() {
        SplitFaults.start(cluster, endNanos);
        cluster.onWrite = cluster.onWrite.andThen(step -> loseReplies());
        SplitSimulation.operate(cluster, 300, endNanos);
        keepVisiting();
        world.run(BUSY_NANOS);
        cluster.await("a client gets no reply", open::isEmpty);
        cluster.awaitMigrations();
        cluster.awaitNoLocks();
        for (Way way : List.of(Way.SHARED_DATABASE, Way.WHOLE_DATABASE)) {
            for (String key : way.keys()) {
                open.add(key);
                send(way.connect(cluster.server(1)), 0, "GET " + key, 0, () -> open.remove(key));
            }
        }
        cluster.await("a key cannot be read", open::isEmpty);
        history.check();
        checks.atRest();
        return history;
    }

    /** Sometimes breaks the links between the servers, just when a write has been proposed. */
    private void loseReplies() {
        if (world.nowNanos() < endNanos && world.chance(0.03)) {
            cluster.links.forEach(SimulatedLink::reset);
        }
    }

    private void keepVisiting() {
        if (world.nowNanos() < endNanos) {
            Way way = Way.values()[world.random.nextInt(Way.values().length)];
            visit(
                    way,
                    cluster.anyServer(),
                    way.keys().get(world.random.nextInt(way.keys().size())));
            world.after(world.exponential(SimWorld.millis(4)), this::keepVisiting);
        }
    }

    private void visit(Way way, int server, String key) {
        if (!cluster.server(server).process.alive() || !open.add(server + key)) {
            return;
        }
        SimulatedConnection connection = way.connect(cluster.server(server));
        int client = ++clients;
        Runnable done = () -> open.remove(server + key);
        switch (world.random.nextInt(8)) {
            case 0 -> send(connection, client, "GET " + key, 0, done);
            case 1 -> transaction(connection, client, List.of(write(key), "GET " + key), done);
            case 2, 3 -> pipeline(connection, client, key, 1, done);
            default -> send(connection, client, write(key), 0, done);
        }
    }

    private String write(String key) {
        return switch (world.random.nextInt(4)) {
            case 0 -> "GETDEL " + key;
            case 1 -> "EVAL " + KeyspaceHistory.RELEASE + " 1 " + key + " " + claims.getOrDefault(key, "none");
            default -> {
                claims.put(key, "v" + ++values);
                yield "SET " + key + " " + claims.get(key) + " NX GET";
            }
        };
    }

    /** Sends three writes without waiting for replies, some of them at the same moment. */
    private void pipeline(SimulatedConnection connection, int client, String key, int place, Runnable done) {
        if (place == 3) {
            send(connection, client, write(key), place, done);
            return;
        }
        send(connection, client, write(key), place, () -> {});
        long delay = world.chance(0.5) ? 0 : world.exponential(SimWorld.millis(1));
        world.after(delay, connection.isLost() ? done : () -> pipeline(connection, client, key, place + 1, done));
    }

    private void send(SimulatedConnection connection, int client, String command, int place, Runnable done) {
        Consumer<RespValue> result = history.begin(new Call(client, List.of(command), Map.of(), null, place));
        connection.send(command, reply -> {
            result.accept(reply.isError() ? reply : RespValue.array(reply));
            done.run();
        });
    }

    private void transaction(SimulatedConnection connection, int client, List<String> commands, Runnable done) {
        Consumer<RespValue> result = history.begin(new Call(client, commands, Map.of(), null, 0));
        connection.send("MULTI", reply -> {});
        commands.forEach(command -> connection.send(command, reply -> {}));
        connection.send("EXEC", reply -> {
            if (!Caller.codeOf(reply).equals("EXECABORT")) { // Follows a redirection.
                result.accept(reply);
            }
            done.run();
        });
    }
}
