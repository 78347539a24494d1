package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * An {@link AcrossSimulation} with readers of the change feed. The first reader has all changes. They must rebuild the final state, and agree
 * with each reply that a client has received. Later readers begin at the present, and must get the end of the same sequence for each key.
 */
final class FeedSimulation {

    private static final int LATE_READERS = 6;

    private final AcrossSimulation writes;
    private final SimulatedCluster cluster;
    private final SimWorld world;
    private final SimulatedReader first;
    private final List<SimulatedReader> late = new ArrayList<>();

    /** @param trace receives the events, or null */
    FeedSimulation(long seed, PrintStream trace) {
        writes = new AcrossSimulation(seed, trace);
        cluster = writes.cluster();
        world = cluster.world;
        call("RKV.FEED ON");
        first = new SimulatedReader(
                cluster, ChangePage.of(call("RKV.CHANGES $")).cursor());
    }

    private RespValue call(String command) {
        List<RespValue> reply = new ArrayList<>();
        cluster.server(1).connect(false).send(command, reply::add);
        cluster.await(command + " has no reply", () -> !reply.isEmpty());
        if (reply.get(0).isError()) {
            throw world.failure(command + " has received " + reply.get(0));
        }
        return reply.get(0);
    }

    /** Returns the changes. Throws a {@link io.raftkv.raft.sim.SimFailure} if a check fails. */
    List<Change> run() {
        for (int i = 0; i < LATE_READERS; i++) {
            world.after(world.between(0, SimWorld.seconds(5)), () -> late.add(new SimulatedReader(cluster, "$")));
        }
        writes.run();
        first.catchUp();
        late.forEach(SimulatedReader::catchUp);
        checkState();
        writes.history().operations().stream()
                .filter(operation -> operation.isKnown())
                .forEach(operation -> checkCall(operation.input().commands(), (List<?>) operation.result()));
        late.forEach(this::checkSuffix);
        return first.changes();
    }

    private void checkState() {
        Map<String, String> rebuilt = new TreeMap<>();
        for (Change change : first.changes()) {
            if (change.key() == null) {
                rebuilt.keySet().removeIf(key -> change.slots().get(Key.of(key).hashSlot()));
            } else if (change.isDeletion()) {
                rebuilt.remove(change.keyText());
            } else {
                rebuilt.put(change.keyText(), change.value().asText());
            }
        }
        Map<String, String> stored = new TreeMap<>();
        IntStream.range(0, cluster.coordinator.state().map().shards())
                .boxed()
                .flatMap(shard -> cluster.replicas(shard).stream())
                .forEach(replica -> replica.thread().ask(() -> {
                    View keys = replica.shard().engine().readAll(0, Long.MIN_VALUE);
                    List<Key> found = new ArrayList<>();
                    keys.scan(0, Position.END, Integer.MAX_VALUE, found::add);
                    found.forEach(key -> stored.put(key.toString(), new String(keys.get(key), StandardCharsets.UTF_8)));
                    return null;
                }));
        if (!rebuilt.equals(stored)) {
            throw world.failure("the feed has rebuilt " + rebuilt + ", but the shards have " + stored);
        }
    }

    /** Each value is written by one call. SET returns the value before it. */
    private void checkCall(List<String> commands, List<?> replies) {
        for (int i = 0; i < commands.size(); i++) {
            String[] words = commands.get(i).split(" ", -1);
            if (words[0].equals("SET")) {
                checkOnce(words[1], words[2]);
                List<String> values = first.valuesOf(words[1]);
                int at = values.indexOf(words[2]);
                if (!replies.get(i).equals(at == 0 ? SimulatedReader.GONE : values.get(at - 1))) {
                    throw world.failure(
                            commands.get(i) + " has replaced " + replies.get(i) + ", but the feed has " + values);
                }
            } else if (words[0].equals("MSET")
                    || words[0].equals("MSETNX") && replies.get(i).equals("1")) {
                checkOnce(words[1], words[2]);
                checkOnce(words[3], words[4]);
            }
        }
    }

    private void checkOnce(String key, String value) {
        long count = first.changes().stream()
                .filter(change -> change.event().contains("set") && key.equals(change.keyText()))
                .filter(change -> change.value().asText().equals(value))
                .count();
        if (count != 1) {
            throw world.failure("the feed has the write of " + value + " to " + key + " " + count + " times");
        }
    }

    private void checkSuffix(SimulatedReader reader) {
        for (String key : AcrossClient.KEYS) {
            List<String> all = first.valuesOf(key);
            List<String> seen = reader.valuesOf(key);
            if (Collections.lastIndexOfSubList(all, seen) != all.size() - seen.size() || seen.size() > all.size()) {
                throw world.failure("a late reader has " + seen + " for " + key + ", and the first one " + all);
            }
        }
    }
}
