package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.migration.KeyHistory.Kind;
import io.raftkv.protocol.KeySlot;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A client that knows no splits, with one session for each founding shard. It pipelines writes, and repeats all of them until each has a
 * result. It needs a single server, which finds the new shards without a connection to another one.
 */
final class ReleasedClient implements SplitSimulation.Client {
    private static final int ID = 9;

    private final SimulatedCluster cluster;
    private final SimWorld world;
    private final KeyHistory history;
    private final Caller caller;
    private final Caller late;
    /** By founding shard. */
    private final Map<Integer, String> sessions = new TreeMap<>();

    private int written;

    ReleasedClient(SimulatedCluster cluster, KeyHistory history) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.history = history;
        this.caller = new Caller(cluster);
        this.late = new Caller(cluster);
    }

    @Override
    public void doSomething(Runnable done) {
        String key = "{" + world.random.nextInt(SimulatedClient.TAGS) + "}string";
        int founder = KeySlot.shardOf(
                KeySlot.of(key), cluster.coordinator.state().map().founders());
        String session = sessions.get(founder);
        if (session == null) {
            caller.repeat("RKV.SESSION OPEN " + key, name -> {
                sessions.put(founder, name.asText());
                done.run();
            });
            return;
        }
        Map<String, Consumer<RespValue>> open = new LinkedHashMap<>();
        int first = written + 1;
        for (int left = 1 + world.random.nextInt(3); left > 0; left--) {
            String value = ID + "-" + ++written;
            String command = "RKV.ONCE " + key + " " + session + " " + written + " " + first + " SET " + key + " "
                    + value + " GET";
            open.put(command, history.begin(ID, Kind.SWAP, key, value));
            world.after(world.exponential(SimWorld.millis(20)), () -> copy(command, open));
        }
        send(List.copyOf(open.keySet()), open, done);
    }

    /** Sends a command again on another connection, unless it could overtake an earlier one. */
    private void copy(String command, Map<String, Consumer<RespValue>> open) {
        boolean isNext = open.isEmpty() || open.keySet().iterator().next().equals(command);
        if (isNext && cluster.server(1).leadsAll()) {
            late.connection().send(command, reply -> {});
        }
    }

    private void send(List<String> commands, Map<String, Consumer<RespValue>> open, Runnable done) {
        if (open.isEmpty()) {
            done.run();
        } else if (!cluster.server(1).leadsAll()) {
            world.after(SimWorld.millis(5), () -> send(commands, open, done));
        } else {
            for (String command : commands) {
                caller.connection().send(command, reply -> {
                    if (!reply.equals(SimulatedConnection.LOST) && world.chance(0.8)) {
                        open.remove(command).accept(reply);
                    }
                    if (command.equals(commands.get(commands.size() - 1))) {
                        send(List.copyOf(open.keySet()), open, done);
                    }
                });
            }
        }
    }
}
