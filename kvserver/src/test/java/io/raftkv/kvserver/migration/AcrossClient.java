package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.migration.KeyspaceHistory.Call;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A client that does one random thing after the other, in a shared database or at the cluster port. */
final class AcrossClient {
    /** Two have one slot. */
    static final List<String> KEYS = List.of("a", "b", "c", "d", "{a}2", "e");

    private final SimulatedCluster cluster;
    private final SimWorld world;
    private final KeyspaceHistory history;
    private final int id;
    private final boolean mayFlush;
    private final Caller ofCluster;
    private SimulatedConnection connection;
    private int written;

    /** @param mayFlush if so, no call has a marker */
    AcrossClient(SimulatedCluster cluster, KeyspaceHistory history, int id, boolean mayFlush) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.history = history;
        this.id = id;
        this.mayFlush = mayFlush;
        this.ofCluster = new Caller(cluster);
    }

    /** Begins some calls, and runs {@code done} when they have ended. */
    void doSomething(Runnable done) {
        if (connection == null || connection.isLost() || world.chance(0.05)) {
            connection = cluster.server(cluster.anyServer()).connect(true);
        }
        List<String> keys = new ArrayList<>(KEYS);
        Collections.shuffle(keys, new Random(world.random.nextLong()));
        String one = keys.get(0);
        String two = keys.get(1);
        if (connection.isLost()) {
            world.after(SimWorld.millis(10), done);
            return;
        }
        switch (world.random.nextInt(18)) {
            case 0, 1, 2 ->
                send("MGET " + String.join(" ", keys.subList(0, 2 + world.random.nextInt(5))), null, 0, done);
            case 3, 4 -> marked("MSET " + one + " " + value() + " " + two + " " + value(), done);
            case 5 -> marked("MSETNX " + one + " " + value() + " " + two + " " + value(), done);
            case 6, 7 -> transaction(List.of(swap(one), "GET " + keys.get(2), swap(two)), Map.of(), done);
            case 8 -> transaction(List.of("DEL " + one + " " + two), Map.of(), done);
            case 9 -> send("RENAME " + one + " " + two, null, 0, done);
            case 10 -> watch(one, two, keys.get(2), done);
            case 11 -> pipeline(List.of("GET " + one, swap(two), swap(keys.get(2)), "GET " + one), done);
            case 12 -> pipeline(keys.stream().map(key -> "GET " + key).toList(), done);
            case 13 -> atClusterPort("GET " + one, () -> pipelineAtClusterPort(one, 4, done));
            case 14 -> atClusterPort(world.chance(0.5) ? swap(one) : "GET " + one, done);
            case 15 -> send("GETDEL " + one, null, 0, done);
            case 16 ->
                pipeline(List.of(swap(one), swap(two), "GETDEL " + one, "MGET " + one + " " + two, swap(two)), done);
            default -> send(mayFlush ? "FLUSHDB" : "DEL " + one, null, 0, done);
        }
    }

    private String value() {
        return id + "-" + ++written;
    }

    private String swap(String key) {
        return "SET " + key + " " + value() + " GET";
    }

    private String marker() {
        return mayFlush ? null : "marker-" + value();
    }

    private void marked(String command, Runnable done) {
        String marker = marker();
        Consumer<RespValue> result = single(new Call(id, List.of(command), Map.of(), marker, 0), done);
        connection.send(marker == null ? command : command + " " + marker + " 1", result);
    }

    private void send(String command, String marker, int place, Runnable done) {
        send(connection, new Call(id, List.of(command), Map.of(), marker, place), done);
    }

    private void send(SimulatedConnection used, Call call, Runnable done) {
        used.send(call.commands().get(0), single(call, () -> {
            if (used.isLost()) {
                history.lostConnection(call);
            }
            done.run();
        }));
    }

    private Consumer<RespValue> single(Call call, Runnable done) {
        Consumer<RespValue> result = begin(call, done);
        return reply ->
                result.accept(reply.isError() && !Caller.codeOf(reply).equals("ERR") ? reply : RespValue.array(reply));
    }

    private Consumer<RespValue> begin(Call call, Runnable done) {
        return history.begin(call).andThen(reply -> {
            if (reply.isError() && !cluster.hasFaults && !Caller.codeOf(reply).equals("MOVED")) {
                throw world.failure("without any fault, " + call + " has received " + reply);
            }
            done.run();
        });
    }

    private void atClusterPort(String command, Runnable done) {
        ofCluster.call(command, single(new Call(id, List.of(command), Map.of(), null, 0), done));
    }

    /** Sends writes without waiting for replies. */
    private void pipelineAtClusterPort(String key, int writes, Runnable done) {
        SimulatedConnection same = ofCluster.connection();
        long delay = 0;
        for (int left = writes; left > 0; left--) {
            String command = swap(key);
            Call call = new Call(id, List.of(command), Map.of(), null, written);
            Runnable then = left == 1 ? done : () -> {};
            delay += world.exponential(SimWorld.millis(2));
            world.after(delay, () -> {
                if (same.isLost()) {
                    then.run();
                } else {
                    send(same, call, then);
                }
            });
        }
    }

    private void pipeline(List<String> commands, Runnable done) {
        for (int i = 0; i < commands.size(); i++) {
            send(commands.get(i), null, ++written, i == commands.size() - 1 ? done : () -> {});
        }
    }

    private void watch(String one, String two, String written, Runnable done) {
        connection.send(
                "WATCH " + one + " " + two,
                watching -> connection.send("MGET " + one + " " + two, seen -> {
                    if (watching.isError() || seen.isError()) {
                        connection.send("UNWATCH", reply -> done.run());
                        return;
                    }
                    List<String> values = seen.asList(KeyspaceHistory::text);
                    transaction(
                            List.of(swap(written)),
                            new TreeMap<>(Map.of(one, values.get(0), two, values.get(1))),
                            done);
                }));
    }

    private void transaction(List<String> commands, Map<String, String> watched, Runnable done) {
        String marker = marker();
        Consumer<RespValue> result = begin(new Call(id, commands, watched, marker, 0), done);
        connection.send("MULTI", reply -> {});
        commands.forEach(command -> connection.send(command, reply -> {}));
        if (marker != null) {
            connection.send("SET " + marker + " 1", reply -> {});
        }
        connection.send("EXEC", result);
    }

    /** Reads all keys, and finds out which calls without a reply were executed. */
    void readAll(Runnable done) {
        connection = cluster.server(cluster.anyServer()).connect(true);
        for (String marker : history.openMarkers()) {
            connection.send("EXISTS " + marker, count -> {
                if (count.asLong() == 0) {
                    history.drop(marker);
                }
            });
        }
        send("MGET " + String.join(" ", KEYS), null, 0, done);
    }
}
