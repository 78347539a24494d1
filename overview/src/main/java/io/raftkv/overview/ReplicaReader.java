package io.raftkv.overview;

import io.netty.channel.EventLoopGroup;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.ShardMap;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.net.ConnectException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Asks all servers at the same time for the status of their replicas. Keeps the connections for the next time.
 *
 * <p>Threads: any.
 */
public final class ReplicaReader implements AutoCloseable {
    private static final int TIMEOUT_MS = 2_000;

    private final EventLoopGroup loops;
    private final RespClient.Options options;
    private final Map<String, CompletableFuture<RespClient>> connections = new ConcurrentHashMap<>();

    /** @param loops event loops; the caller keeps ownership */
    public ReplicaReader(EventLoopGroup loops, RespClient.Options options) {
        this.loops = loops;
        this.options = options.withConnectTimeoutMs(TIMEOUT_MS / 2);
    }

    /**
     * Asks the servers of the map and the given ones.
     *
     * @param slots see {@link ClusterView#slots}
     * @return completes when all servers have replied, or after 2 s. Never fails
     */
    public CompletableFuture<ClusterView> read(
            ShardMap map, List<@Nullable String> slots, Collection<String> furtherServers) {
        Set<String> servers = new LinkedHashSet<>();
        map.groups().values().forEach(group -> servers.addAll(ClusterView.normalized(group)));
        servers.addAll(furtherServers);
        Map<String, CompletableFuture<List<ReplicaStatus>>> replies = new LinkedHashMap<>();
        servers.forEach(server ->
                replies.put(server, ask(server, "RKV.STATUS").thenApply(reply -> reply.asList(ReplicaStatus::of))));
        return CompletableFuture.allOf(replies.values().toArray(CompletableFuture[]::new))
                .handle((all, anyFailure) -> {
                    Map<String, List<ReplicaStatus>> replicas = new LinkedHashMap<>();
                    Map<String, String> silent = new LinkedHashMap<>();
                    replies.forEach((server, reply) -> reply.whenComplete((rows, failure) -> {
                        if (failure == null) {
                            replicas.put(server, rows);
                        } else {
                            silent.put(server, reason(failure));
                        }
                    }));
                    return new ClusterView(map, slots, replicas, silent);
                });
    }

    /** Sends a command to a server. Fails if there is no reply within 2 s. */
    public CompletableFuture<RespValue> ask(String server, String... command) {
        CompletableFuture<RespClient> connection =
                connections.compute(server, (address, known) -> isUsable(known) ? known : connect(address));
        return connection
                .thenCompose(client -> client.send(command))
                .orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .whenComplete((reply, failure) -> {
                    if (failure != null) {
                        close(connection); // The next command needs a connection that works.
                    }
                });
    }

    private static boolean isUsable(@Nullable CompletableFuture<RespClient> known) {
        return known != null
                && !known.isCompletedExceptionally()
                && (!known.isDone() || known.join().isOpen());
    }

    private CompletableFuture<RespClient> connect(String server) {
        HostPort address = HostPort.parse(server);
        return RespClient.connect(loops, address.host(), address.port(), options);
    }

    private static void close(CompletableFuture<RespClient> connection) {
        connection.thenAccept(RespClient::close);
    }

    /** Returns why a server has not replied. */
    public static String reason(Throwable failure) {
        Throwable cause = RespClient.causeOf(failure);
        if (cause instanceof TimeoutException) {
            return "no reply within " + TIMEOUT_MS + " ms";
        }
        return cause instanceof ConnectException ? "connection refused" : String.valueOf(cause.getMessage());
    }

    /** Closes all connections. */
    @Override
    public void close() {
        connections.values().forEach(ReplicaReader::close);
        connections.clear();
    }
}
