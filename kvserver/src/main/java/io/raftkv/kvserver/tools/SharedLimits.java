package io.raftkv.kvserver.tools;

import io.raftkv.config.HostPort;
import io.raftkv.config.SettingScope;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the settings of {@link SettingScope#SERVERS} to all running servers. Nothing stores them, so this needs no majority.
 *
 * <p>Each change has a timestamp of a hybrid logical clock, and all servers keep the latest one. A server whose clock is behind learns that from
 * the replies, and sends its change once more with a later timestamp.
 *
 * <p>A server that does not reply may be cut off or paused, so it gets the change again until it replies. Each server that takes a change
 * passes it on in this way, since the first one may stop. Only the wall clocks order what has happened on both sides of a cut.
 * A start counts as a change to the configured values.
 *
 * <p>Threads: any.
 */
final class SharedLimits {
    private static final Logger LOG = LoggerFactory.getLogger(SharedLimits.class);
    /** How long a change waits for a server that counts as down. */
    private static final int DOWN_PATIENCE_MS = 1_000;

    private static final String USAGE = "ERR use RKV.LIMITS clock server name value [name value ...]";

    private final Settings settings;
    private final PeerMessages peers;
    private final ShardTable table;
    /** Of the last change of each setting. */
    private final Map<String, Stamp> stamps = new HashMap<>();

    private final Stamp start = new Stamp(System.currentTimeMillis(), 0);
    private long clock = start.clock;

    private record Stamp(long clock, long server) {
        boolean isAfter(Stamp other) {
            return clock != other.clock ? clock > other.clock : server > other.server;
        }
    }

    SharedLimits(Settings settings, PeerMessages peers, ShardTable table) {
        this.settings = settings;
        this.peers = peers;
        this.table = table;
    }

    /** Returns OK if each running server has confirmed the values, else an error. Never fails. */
    CompletableFuture<RespValue> change(Map<String, String> values) {
        return send(values, 0)
                .thenCompose(replies -> {
                    long ahead = replies.stream()
                            .filter(RespValue.Int.class::isInstance)
                            .mapToLong(RespValue::asLong)
                            .max()
                            .orElse(0);
                    return ahead == 0 ? CompletableFuture.completedFuture(replies) : send(values, ahead);
                })
                .thenApply(replies -> {
                    List<String> errors = replies.stream()
                            .filter(RespValue::isError)
                            .map(RespValue::errorMessage)
                            .toList();
                    return errors.isEmpty()
                            ? RespValue.ok()
                            : RespValue.error(
                                    "ERR the change is in force at some servers, but these have not confirmed "
                                            + String.join(", ", values.keySet()) + ": " + String.join(", ", errors));
                });
    }

    /** Executes RKV.LIMITS. Replies OK, or with the clock if this server keeps a later change. */
    void forPeer(RespConnection connection, byte[][] args, Reply reply) {
        if (args.length % 2 == 0) {
            reply.error(USAGE);
            return;
        }
        List<String> words = Stream.of(args)
                .map(arg -> new String(arg, StandardCharsets.UTF_8))
                .toList();
        Map<String, String> values = new HashMap<>();
        for (int i = 3; i < args.length; i += 2) {
            values.put(words.get(i), words.get(i + 1));
        }
        try {
            reply.send(acceptAndPassOn(new Stamp(Long.parseLong(words.get(1)), Long.parseLong(words.get(2))), values));
        } catch (NumberFormatException e) {
            reply.error(USAGE);
        }
    }

    private synchronized RespValue acceptAndPassOn(Stamp stamp, Map<String, String> values) {
        boolean isKnown = stamps.containsValue(stamp);
        RespValue result = accept(stamp, values);
        if (!isKnown && stamps.containsValue(stamp)) {
            callUntilReply(stamp, values);
        }
        return result;
    }

    private synchronized RespValue accept(Stamp stamp, Map<String, String> values) {
        if (!values.keySet().stream()
                .map(settings::row)
                .allMatch(row -> row != null && row.scope() == SettingScope.SERVERS)) {
            return RespValue.error(USAGE);
        }
        clock = Math.max(clock, stamp.clock);
        List<Map.Entry<String, String>> later = values.entrySet().stream()
                .filter(value -> stamp.isAfter(stamps.getOrDefault(value.getKey(), start)))
                .toList();
        try {
            settings.set(later);
        } catch (CommandException e) {
            return e.reply();
        }
        later.forEach(value -> stamps.put(value.getKey(), stamp));
        return values.keySet().stream().map(stamps::get).allMatch(stamp::equals)
                ? RespValue.ok()
                : RespValue.integer(clock);
    }

    /** Returns the replies of all servers, including this one. */
    private synchronized CompletableFuture<List<RespValue>> send(Map<String, String> values, long after) {
        Stamp stamp = new Stamp(Math.max(System.currentTimeMillis(), Math.max(clock, after) + 1), table.serverId());
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        replies.add(resultAt(table.self(), CompletableFuture.completedFuture(accept(stamp, values))));
        Map<HostPort, CompletableFuture<RespValue>> calls =
                Feature.ORDERED_LIMITS.isIn(table.state().level())
                        ? callUntilReply(stamp, values)
                        : peers.call(command(values, "CONFIG", "SET"));
        calls.forEach((server, reply) -> replies.add(resultAt(server, reply)));
        return CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
                .thenApply(done -> replies.stream().map(CompletableFuture::join).toList());
    }

    /** Returns the results of the first attempts. */
    private Map<HostPort, CompletableFuture<RespValue>> callUntilReply(Stamp stamp, Map<String, String> values) {
        String[] command = command(values, "RKV.LIMITS", Long.toString(stamp.clock), Long.toString(stamp.server));
        Map<HostPort, CompletableFuture<RespValue>> calls = peers.call(command);
        calls.forEach((server, reply) -> repeatIfLost(reply, server, stamp, command));
        return calls;
    }

    private static String[] command(Map<String, String> values, String... first) {
        List<String> words = new ArrayList<>(List.of(first));
        values.forEach((name, value) -> words.addAll(List.of(name, value)));
        return words.toArray(String[]::new);
    }

    private void repeatIfLost(CompletableFuture<RespValue> reply, HostPort server, Stamp stamp, String[] command) {
        reply.whenComplete((result, failure) -> {
            if (failure == null && result.isError()) {
                LOG.warn("server {} has refused a limit of CONFIG SET: {}", server, result.errorMessage());
            } else if (failure != null && isDue(server, stamp)) {
                repeatIfLost(peers.callAgain(server, command), server, stamp, command);
            }
        });
    }

    /** Returns whether a change is still in force, and a server still in the cluster. */
    private synchronized boolean isDue(HostPort server, Stamp stamp) {
        return stamps.containsValue(stamp) && table.state().servers().containsKey(server.toString());
    }

    /** An error names its server. A server that does not run causes none. */
    private CompletableFuture<RespValue> resultAt(HostPort server, CompletableFuture<RespValue> reply) {
        boolean isAlive = table.isAlive(server);
        return (isAlive ? reply : reply.copy().orTimeout(DOWN_PATIENCE_MS, TimeUnit.MILLISECONDS))
                .exceptionally(failure -> {
                    Throwable cause = RespClient.causeOf(failure);
                    if (isAlive && !(cause instanceof ConnectException)) { // A port closes before the session ends.
                        return RespValue.error(String.valueOf(cause.getMessage()));
                    }
                    LOG.warn(
                            "server {} is down, so it may miss a limit of CONFIG SET; check that when it is back",
                            server);
                    return RespValue.ok();
                })
                .thenApply(result ->
                        result.isError() ? RespValue.error(server + " (" + result.errorMessage() + ")") : result);
    }
}
