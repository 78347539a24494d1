package io.raftkv.overview.dashboard;

import io.raftkv.admin.Page;
import io.raftkv.admin.PageReply;
import io.raftkv.admin.PageRequest;
import io.raftkv.config.HostPort;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.PlainKeys;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.KvCommands;
import io.raftkv.protocol.Moved;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Executes a command on keys. The parameters {@code word} are the name and the arguments, and {@code database} selects one of the plain port.
 * All clients of this page share a connection to each
 * server, so commands that wait or change the connection are refused.
 *
 * <p>Threads: any.
 */
final class CommandPage implements Page {
    private static final int MAX_REDIRECTS = 3;

    /** Commands without keys that concern the whole cluster. */
    private static final Set<String> KEYLESS = Set.of("rkv.scan", "ping", "time");
    /** Those that concern a database of the plain port. */
    private static final Set<String> ON_DATABASE = Set.of("scan", "dbsize");

    private final ClusterReader cluster;
    private final ReplicaReader servers;

    CommandPage(ClusterReader cluster, ReplicaReader servers) {
        this.cluster = cluster;
        this.servers = servers;
    }

    @Override
    public boolean acceptsPost() {
        return true;
    }

    @Override
    public void get(PageRequest request, PageReply reply) {
        List<String> words = request.parameters().getOrDefault("word", List.of());
        CommandSpec command = words.isEmpty() ? null : KvCommands.find(words.get(0));
        boolean isPlain = request.parameters().containsKey("database");
        if (!request.isPost() || command == null || !isAllowed(command, isPlain)) {
            reply.send(400, PageReply.TEXT, "Only commands on keys work here. Use raftkv shell for others.");
            return;
        }
        byte[][] args = words.stream()
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        int[] keys = command.accepts(args.length) ? command.keys(args) : new int[0];
        int slot = keys.length == 0 ? 0 : KeySlot.of(args[keys[0]]);
        List<String> sent = isPlain ? List.of(PlainKeys.on(Dashboard.number(request.get("database")), words)) : words;
        cluster.read()
                .thenCompose(state -> {
                    String leader = leaderOf(state.view(), slot);
                    return leader == null
                            ? CompletableFuture.completedFuture(RespValue.error("CLUSTERDOWN the shard has no leader"))
                            : ask(leader, sent, 0);
                })
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        reply.send(200, PageReply.JSON, Json.of(document(result)));
                    } else {
                        reply.send(
                                503, PageReply.TEXT, "The server does not reply. The command may have been executed.");
                    }
                });
    }

    private static boolean isAllowed(CommandSpec command, boolean isPlain) {
        boolean hasKeys = command.firstKey() > 0 || command.finder() != null;
        return (isPlain ? ON_DATABASE : KEYLESS).contains(command.name())
                || hasKeys
                        && !command.flags().contains("blocking")
                        && !command.name().equals("watch");
    }

    private static @Nullable String leaderOf(@Nullable ClusterView view, int slot) {
        return view == null ? null : view.shardOf(slot).leader();
    }

    private CompletableFuture<RespValue> ask(String server, List<String> words, int redirects) {
        return servers.ask(server, words.toArray(String[]::new)).thenCompose(result -> {
            HostPort leader = Moved.target(result, HostPort.parseOrNull(server));
            return leader != null && redirects < MAX_REDIRECTS
                    ? ask(leader.toString(), words, redirects + 1)
                    : CompletableFuture.completedFuture(result);
        });
    }

    private static Map<String, Object> document(RespValue result) {
        Map<String, Object> document = new LinkedHashMap<>();
        if (result.isError()) {
            document.put("error", result.errorMessage());
        } else {
            document.put("value", value(result));
        }
        return document;
    }

    /** Returns texts, numbers, null, and lists of them. */
    private static @Nullable Object value(RespValue value) {
        if (value.isNull()) {
            return null;
        } else if (value instanceof RespValue.Int number) {
            return number.value();
        } else if (value instanceof RespValue.Array
                || value instanceof RespValue.MapValue
                || value instanceof RespValue.SetValue) {
            return value.asList(CommandPage::value);
        }
        return value.asText();
    }
}
