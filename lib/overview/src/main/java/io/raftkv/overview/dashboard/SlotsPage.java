package io.raftkv.overview.dashboard;

import io.raftkv.admin.Page;
import io.raftkv.admin.PageReply;
import io.raftkv.admin.PageRequest;
import io.raftkv.overview.BigKey;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Shows what can make a range of hash slots slow: the keys that are used most, the largest keys, and the slow commands of the server that
 * leads there. The parameter {@code row} is the number of the range, see {@link SlotTraffic}.
 *
 * <p>Threads: any.
 */
final class SlotsPage implements Page {
    private static final int HOT_KEYS = 1_000;
    private static final int SHOWN = 10;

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
            if (shard == null || shard.leader() == null) {
                reply.send(503, PageReply.TEXT, "these hash slots have no leader\n");
                return;
            }
            String leader = shard.leader();
            CompletableFuture<List<Object>> hot = servers.ask(leader, "RKV.HOTKEYS", Integer.toString(HOT_KEYS))
                    .thenApply(rows -> hotKeys(rows, row));
            CompletableFuture<List<Object>> slow = servers.ask(leader, "SLOWLOG", "GET", Integer.toString(SHOWN))
                    .thenApply(SlotsPage::slowCommands);
            CompletableFuture<List<BigKey>> big =
                    BigKey.read(servers, leader, SHOWN, first, first + SlotTraffic.SLOTS_PER_ROW - 1);
            CompletableFuture.allOf(hot, big, slow)
                    .thenApply(done -> {
                        Map<String, Object> document = new LinkedHashMap<>();
                        document.put("shard", shard.number());
                        document.put("leader", leader);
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

    private static List<Object> hotKeys(RespValue reply, int row) {
        List<Object> keys = new ArrayList<>();
        for (RespValue entry : reply.asList()) {
            List<RespValue> key = entry.asRow(2);
            boolean isInRow = key.get(0) instanceof RespValue.Bulk name
                    && KeySlot.of(name.bytes()) / SlotTraffic.SLOTS_PER_ROW == row;
            if (isInRow && keys.size() < SHOWN) {
                keys.add(Map.of("key", key.get(0).asText(), "rate", key.get(1).asLong()));
            }
        }
        return keys;
    }

    private static List<Object> slowCommands(RespValue reply) {
        List<Object> commands = new ArrayList<>();
        for (RespValue entry : reply.asList()) {
            List<RespValue> fields = entry.asList();
            List<String> words = fields.get(3).asList(RespValue::asText);
            commands.add(Map.of(
                    "time", fields.get(1).asLong(),
                    "micros", fields.get(2).asLong(),
                    "command", String.join(" ", words)));
        }
        return commands;
    }
}
