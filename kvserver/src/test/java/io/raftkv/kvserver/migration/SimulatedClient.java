package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.migration.KeyHistory.Call;
import io.raftkv.kvserver.migration.KeyHistory.Kind;
import io.raftkv.protocol.WrongShard;
import io.raftkv.raft.sim.Operation;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A cluster client that does one random thing after the other.  */
final class SimulatedClient implements SplitSimulation.Client {
    /** Each hash tag has a string, a queue, a list that only grows, and keys with deadlines. */
    static final int TAGS = 6;

    private static final long CLOCK_MARGIN_NANOS = SimWorld.millis(3.0 * SimulatedServer.CLOCK_ERROR_MS);

    private static final class Session {
        private final String name;
        private long sequence;

        Session(String name) {
            this.name = name;
        }
    }

    private final SimulatedCluster cluster;
    private final SimWorld world;
    private final KeyHistory history;
    private final int id;
    private final Caller caller;
    /** Sends what the network has delayed. */
    private final Caller late;
    /** By key. */
    private final Map<String, Session> sessions = new TreeMap<>();

    private int written;

    SimulatedClient(SimulatedCluster cluster, KeyHistory history, int id) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.history = history;
        this.id = id;
        this.caller = new Caller(cluster);
        this.late = new Caller(cluster);
    }

    @Override
    public void doSomething(Runnable done) {
        String tag = "{" + world.random.nextInt(TAGS) + "}";
        String string = tag + "string";
        Consumer<RespValue> end = reply -> done.run();
        switch (world.random.nextInt(16)) {
            case 0, 1 -> read(string, end);
            case 2 -> read(tag + "list", end);
            case 3 -> swap(string, end);
            case 4 -> push(tag + "list", end);
            case 5 -> push(tag + "queue", end);
            case 6 ->
                caller.call(
                        "BLPOP " + tag + "queue 0.02",
                        begin(Kind.POP, tag + "queue", "").andThen(end));
            case 7 -> read(string, reply -> pipeline(caller.connection(), string, 8, done));
            case 8 -> read(string, reply -> transaction(caller.connection(), string, null, done));
            case 9 -> read(string, reply -> watch(caller.connection(), string, done));
            case 10, 11 -> {
                String value = nextValue();
                once(string, value, begin(Kind.SWAP, string, value).andThen(end));
            }
            case 12 -> expire(tag + nextValue(), done);
            case 13 -> poll(tag + "queue", end);
            case 14 ->
                caller.call(
                        "EVAL return(redis.call('GET',KEYS[1])) 1 " + string,
                        begin(Kind.READ, string, "").andThen(end));
            default -> scan(done);
        }
    }

    private String nextValue() {
        return id + "-" + ++written;
    }

    private Consumer<RespValue> begin(Kind kind, String key, String value) {
        return history.begin(id, kind, key, value);
    }

    void read(String key, Consumer<RespValue> then) {
        String command = key.endsWith("list") || key.endsWith("queue") ? "LRANGE " + key + " 0 -1" : "GET " + key;
        caller.repeat(command, begin(Kind.READ, key, "").andThen(then));
    }

    private static String swapOf(String key, String value) {
        return "SET " + key + " " + value + " GET";
    }

    private void swap(String key, Consumer<RespValue> then) {
        String value = nextValue();
        caller.call(swapOf(key, value), begin(Kind.SWAP, key, value).andThen(then));
    }

    private void push(String key, Consumer<RespValue> then) {
        String value = nextValue();
        caller.call("RPUSH " + key + " " + value, begin(Kind.PUSH, key, value).andThen(then));
    }

    /** Often changes nothing. */
    private void poll(String queue, Consumer<RespValue> then) {
        Consumer<RespValue> result = begin(Kind.POP, queue, "").andThen(then);
        caller.call(
                "LPOP " + queue,
                reply -> result.accept(
                        reply.isError() || reply.isNull() ? reply : RespValue.array(RespValue.bulk(queue), reply)));
    }

    /** Sends writes and a last read without waiting for replies.  */
    private void pipeline(SimulatedConnection connection, String key, int writes, Runnable done) {
        if (writes == 0) {
            connection.send("GET " + key, begin(Kind.READ, key, "").andThen(reply -> done.run()));
            return;
        }
        String value = nextValue();
        connection.send(swapOf(key, value), begin(Kind.SWAP, key, value));
        world.after(world.exponential(SimWorld.millis(1.5)), () -> pipeline(connection, key, writes - 1, done));
    }

    private void watch(SimulatedConnection connection, String key, Runnable done) {
        connection.send(
                "WATCH " + key,
                watching -> connection.send("GET " + key, seen -> {
                    if (watching.isError() || seen.isError()) {
                        connection.send("UNWATCH", reply -> done.run());
                    } else {
                        world.after(
                                world.exponential(SimWorld.millis(10)), () -> transaction(connection, key, seen, done));
                    }
                }));
    }

    /** @param seen the value after WATCH; null without WATCH */
    private void transaction(SimulatedConnection connection, String key, RespValue seen, Runnable done) {
        String value = nextValue();
        Consumer<RespValue> result = begin(Kind.SWAP, key, value);
        connection.send("MULTI", reply -> {});
        connection.send(swapOf(key, value), reply -> {});
        connection.send("EXEC", reply -> {
            if (reply.isError()) {
                result.accept(reply);
            } else if (!reply.isNull()) {
                RespValue found = reply.asList().get(0);
                if (seen != null && !seen.equals(found)) {
                    throw world.failure("WATCH has missed that " + key + " changed from " + seen + " to " + found);
                }
                result.accept(found);
            }
            done.run();
        });
    }

    /** Writes in a session, by the rules of {@code KvClient}. Replies get lost, and copies arrive much later. */
    private void once(String key, String value, Consumer<RespValue> result) {
        Session session = sessions.get(key);
        if (session == null) {
            caller.repeat("RKV.SESSION OPEN " + key, name -> {
                sessions.put(key, new Session(WrongShard.HANDLED + name.asText()));
                once(key, value, result);
            });
            return;
        }
        long number = ++session.sequence;
        String command =
                "RKV.ONCE " + key + " " + session.name + " " + number + " " + number + " " + swapOf(key, value);
        Consumer<RespValue> replied = reply -> {
            if (WrongShard.parse(reply) == null) {
                result.accept(reply);
            } else {
                sessions.remove(key);
                world.after(SimWorld.millis(2), () -> once(key, value, result));
            }
        };
        caller.repeat(command, world.chance(0.2) ? lost -> caller.repeat(command, replied) : replied);
        world.after(world.exponential(SimWorld.millis(400)), () -> late.call(command, reply -> {}));
    }

    /** Writes a key with a deadline, and reads it around that time. The expiry counts as a call. */
    private void expire(String key, Runnable done) {
        long lifeMs = world.between(1, 100);
        long first = world.nowNanos() + SimWorld.millis(lifeMs) - CLOCK_MARGIN_NANOS;
        String value = nextValue();
        caller.call(
                swapOf(key, value) + " PX " + lifeMs,
                begin(Kind.SWAP, key, value).andThen(reply -> {
                    long last = reply.isError()
                            ? Operation.NEVER
                            : world.nowNanos() + SimWorld.millis(lifeMs) + CLOCK_MARGIN_NANOS;
                    history.add(new Operation<>(id, new Call(Kind.CLEAR, key, ""), first, last, List.of()));
                    for (int i = 0; i < 3; i++) {
                        world.after(
                                world.between(0, SimWorld.millis(2.0 * lifeMs)),
                                () -> late.call("GET " + key, begin(Kind.READ, key, "")));
                    }
                    done.run();
                }));
    }

    /** Lists the keyspace. A key that is missing counts as a read that has found nothing. */
    private void scan(Runnable done) {
        Map<String, Consumer<RespValue>> missing = new TreeMap<>();
        history.keys().forEach(key -> missing.put(key, begin(Kind.READ, key, "")));
        Consumer<List<String>> ended = found -> {
            if (Set.copyOf(found).size() < found.size()) {
                throw world.failure("a scan has returned a key twice: " + found);
            }
            found.forEach(missing::remove);
            missing.values().forEach(read -> read.accept(RespValue.nil()));
            done.run();
        };
        if (cluster.servers.size() == 1 && cluster.server(1).leadsAll() && world.chance(0.5)) {
            caller.call("KEYS *", reply -> {
                if (reply.isError()) {
                    done.run();
                } else {
                    ended.accept(reply.asList(RespValue::asText));
                }
            });
        } else {
            scanFrom("0", new ArrayList<>(), ended);
        }
    }

    private void scanFrom(String cursor, List<String> found, Consumer<List<String>> ended) {
        caller.repeat("RKV.SCAN " + cursor + " COUNT 8", reply -> {
            String next = reply.asRow(2).get(0).asText();
            found.addAll(reply.asRow(2).get(1).asList(RespValue::asText));
            if (next.equals("0")) {
                ended.accept(found);
            } else {
                scanFrom(next, found, ended);
            }
        });
    }

    /** No other client may write meanwhile, because a shard may execute the command twice. */
    void flushAll(Runnable done) {
        List<Consumer<RespValue>> calls =
                history.keys().stream().map(key -> begin(Kind.CLEAR, key, "")).toList();
        caller.call("FLUSHALL", reply -> {
            calls.forEach(call -> call.accept(reply.isError() ? SimulatedConnection.LOST : reply));
            done.run();
        });
    }
}
