package io.raftkv.overview.dashboard;

import io.raftkv.admin.Page;
import io.raftkv.admin.PageReply;
import io.raftkv.admin.PageRequest;
import io.raftkv.overview.BigKey;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.PlainKeys;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Shows what can make a range of hash slots slow: the keys that are used most, the largest keys, and the slow commands of the server that
 * leads there. The keys are those of both ports. The parameter {@code row} is the number of the range, see {@link SlotTraffic}.
 *
 * <p>Threads: any.
 */
final class SlotsPage implements Page {
    private static final int HOT_KEYS = 1_000;
    private static final int SLOW_COMMANDS = 128;
    private static final int SHOWN = 10;
    /** The commands of Redis that this page sends. Servers do not log the other requests of the dashboard. */
    private static final Set<String> OWN_COMMANDS = Set.of("SLOWLOG GET " + SLOW_COMMANDS, "INFO keyspace");

    private final ClusterReader cluster;
    private final ReplicaReader servers;

    SlotsPage(ClusterReader cluster, ReplicaReader servers) {
        this.cluster = cluster;
        this.servers = servers;
    }

    @Override
    public void get(PageRequest request, PageReply reply) {
        int row = Dashboard.number(request.get("row"));
        if (row < 0 || row >= SlotTraffic.ROWS) {
            reply.send(400, PageReply.TEXT, "row must be 0 to " + (SlotTraffic.ROWS - 1) + "\n");
            return;
        }
        cluster.read().thenAccept(state -> {
            ClusterView view = state.view();
            int first = row * SlotTraffic.SLOTS_PER_ROW;
            ClusterView.Shard shard = view == null ? null : view.shardOf(first);
            if (view == null || shard == null || shard.leader() == null) {
                reply.send(503, PageReply.TEXT, "these hash slots have no leader\n");
                return;
            }
            String leader = shard.leader();
            CompletableFuture<List<Map<String, Object>>> hot =
                    hotKeys(view.replicas().keySet(), row);
            CompletableFuture<List<Object>> slow = servers.ask(
                            leader, "SLOWLOG", "GET", Integer.toString(SLOW_COMMANDS))
                    .thenApply(SlotsPage::slowCommands);
            CompletableFuture<List<BigKey>> big = bigKeys(view, leader, first);
            CompletableFuture.allOf(hot, big, slow)
                    .thenApply(done -> {
                        Map<String, Object> document = new LinkedHashMap<>();
                        document.put("shard", shard.number());
                        document.put("leader", leader);
                        document.put(
                                "others",
                                IntStream.range(first, first + SlotTraffic.SLOTS_PER_ROW)
                                        .map(view.map().owners()::shardOf)
                                        .filter(other -> other != shard.number())
                                        .distinct()
                                        .boxed()
                                        .toList());
                        document.put("hot", hot.join());
                        document.put(
                                "big", big.join().stream().map(BigKey::toFields).toList());
                        document.put("slow", slow.join());
                        return Json.of(document);
                    })
                    .whenComplete((document, failure) -> {
                        if (failure == null) {
                            reply.send(200, PageReply.JSON, document);
                        } else {
                            reply.send(503, PageReply.TEXT, leader + " does not reply\n");
                        }
                    });
        });
    }

    /** @param database of the plain port, or null */
    private record Name(String key, @Nullable Integer database) {}

    /** Clients of the plain port use any server, so the rates of all servers that reply are added. */
    private CompletableFuture<List<Map<String, Object>>> hotKeys(Collection<String> all, int row) {
        Map<Name, Long> rates = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(all.stream()
                        .map(server -> servers.ask(server, "RKV.HOTKEYS", Integer.toString(HOT_KEYS), "ALL")
                                .thenAccept(reply -> addRates(reply, row, rates)))
                        .toArray(CompletableFuture[]::new))
                .handle((done, silent) -> rates.entrySet().stream()
                        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                        .limit(SHOWN)
                        .map(rate -> fields(rate.getKey(), rate.getValue()))
                        .toList());
    }

    private static void addRates(RespValue reply, int row, Map<Name, Long> rates) {
        for (RespValue entry : reply.asList()) {
            List<RespValue> key = entry.asRow(3);
            if (key.get(0) instanceof RespValue.Bulk name
                    && KeySlot.of(name.bytes()) / SlotTraffic.SLOTS_PER_ROW == row) {
                Integer database = key.get(2).isNull() ? null : key.get(2).asInt();
                rates.merge(new Name(name.asText(), database), key.get(1).asLong(), Long::sum);
            }
        }
    }

    private static Map<String, Object> fields(Name name, long rate) {
        return name.database == null
                ? Map.of("key", name.key, "rate", rate)
                : Map.of("key", name.key, "rate", rate, "database", name.database);
    }

    private CompletableFuture<List<BigKey>> bigKeys(ClusterView view, String anyServer, int first) {
        int last = first + SlotTraffic.SLOTS_PER_ROW - 1;
        return PlainKeys.databases(servers, anyServer, view).thenCompose(databases -> {
            CompletableFuture<List<BigKey>> largest = CompletableFuture.completedFuture(List.of());
            for (Map.Entry<String, BitSet> led : view.slotsByLeader().entrySet()) {
                if (!led.getValue().get(first, last + 1).isEmpty()) {
                    largest = largest.thenCompose(found -> addBigKeys(found, led.getKey(), null, first, last));
                }
            }
            for (int database : databases) {
                largest = largest.thenCompose(found -> addBigKeys(found, anyServer, database, first, last));
            }
            return largest;
        });
    }

    private CompletableFuture<List<BigKey>> addBigKeys(
            List<BigKey> found, String server, @Nullable Integer database, int first, int last) {
        return BigKey.read(servers, server, database, SHOWN, first, last)
                .thenApply(more -> Stream.concat(found.stream(), more.stream())
                        .sorted(BigKey.BY_SIZE)
                        .limit(SHOWN)
                        .toList());
    }

    private static List<Object> slowCommands(RespValue reply) {
        List<Object> commands = new ArrayList<>();
        for (RespValue entry : reply.asList()) {
            List<RespValue> fields = entry.asList();
            String command = String.join(" ", fields.get(3).asList(RespValue::asText));
            if (commands.size() < SHOWN && !OWN_COMMANDS.contains(command)) {
                commands.add(Map.of(
                        "time", fields.get(1).asLong(),
                        "micros", fields.get(2).asLong(),
                        "command", command));
            }
        }
        return commands;
    }
}
