package io.raftkv.kvserver.tools;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One CONFIG SET for all other servers, with values that the coordinator does not have.
 *
 * <p>Threads: any.
 */
final class PassedSettings {
    private static final Logger LOG = LoggerFactory.getLogger(PassedSettings.class);

    private final PeerMessages peers;
    private final ShardTable table;
    private final String names;
    private final List<String> command = new ArrayList<>(List.of("CONFIG", "SET"));
    /** The running servers that have not confirmed, each with the reason. */
    private final Queue<String> unconfirmed = new ConcurrentLinkedQueue<>();

    PassedSettings(PeerMessages peers, ShardTable table, Map<String, String> values) {
        this.peers = peers;
        this.table = table;
        this.names = String.join(", ", values.keySet());
        values.forEach((name, value) -> command.addAll(List.of(name, value)));
    }

    /** Sends the values once. Never fails. */
    CompletableFuture<PeerMessages.Replies> send() {
        return peers.survey(command.stream()
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new));
    }

    /** Returns OK if each running server has confirmed the values, else an error. Never fails. */
    CompletableFuture<RespValue> sendAndConfirm() {
        return send().thenCompose(replies -> CompletableFuture.allOf(
                        replies.missing().stream().map(this::sendAgain).toArray(CompletableFuture[]::new)))
                .thenApply(done -> unconfirmed.isEmpty()
                        ? RespValue.ok()
                        : RespValue.error("ERR the change is in force, but these servers have not confirmed " + names
                                + ": " + String.join(", ", unconfirmed) + "; see: raftkv ctl config"));
    }

    private CompletableFuture<?> sendAgain(HostPort server) {
        if (!table.isAlive(server)) {
            LOG.warn("server {} is down, so it misses the change of {}", server, names);
            return CompletableFuture.completedFuture(null);
        }
        return peers.askAgain(server, command.toArray(String[]::new))
                .exceptionally(PassedSettings::replyFor)
                .thenAccept(reply -> {
                    if (reply.isError()) {
                        unconfirmed.add(server + " (" + reply.errorMessage() + ")");
                    }
                });
    }

    /** A server with a closed port does not run, even if its session has not ended yet. */
    private static RespValue replyFor(Throwable failure) {
        Throwable cause = RespClient.causeOf(failure);
        return cause instanceof ConnectException ? RespValue.ok() : RespValue.error(String.valueOf(cause.getMessage()));
    }
}
