package io.raftkv.transfer;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends commands to servers that all accept them: the plain ports, or the nodes of the coordinator. Uses several connections, because a server executes the commands of one
 * client one after the other. If a server fails, its connections lead to the others.
 *
 * <p>Threads: any, but no event loop, because connecting blocks.
 */
final class ServerDestination implements Destination {
    private static final int CONNECTIONS = 4;

    private final ClusterServers cluster;
    private final List<HostPort> endpoints;
    /** By database. */
    private final Map<Integer, List<Connection>> connections = new ConcurrentHashMap<>();

    private final AtomicInteger nextConnection = new AtomicInteger();
    private final AtomicInteger nextEndpoint = new AtomicInteger();

    ServerDestination(ClusterServers cluster, List<HostPort> endpoints) {
        this.cluster = cluster;
        this.endpoints = endpoints;
    }

    @Override
    public CompletableFuture<RespValue> send(int database, byte[]... command) {
        return connections
                .computeIfAbsent(database, number -> Stream.generate(() -> new Connection(number))
                        .limit(CONNECTIONS)
                        .toList())
                .get(Math.floorMod(nextConnection.getAndIncrement(), CONNECTIONS))
                .send(command);
    }

    private final class Connection {
        private final int database;
        private @Nullable ServerLink link;

        Connection(int database) {
            this.database = database;
        }

        synchronized CompletableFuture<RespValue> send(byte[]... command) {
            try {
                ServerLink open = link;
                if (open == null || !open.isOpen()) {
                    open = cluster.connect(
                            endpoints.get(Math.floorMod(nextEndpoint.getAndIncrement(), endpoints.size())));
                    link = open;
                    // Before the first command, which would change database 0 if the server refuses this one.
                    RespValue selected =
                            database == 0 ? RespValue.ok() : open.ask("SELECT", Integer.toString(database));
                    if (selected.isError()) {
                        close();
                        return CompletableFuture.completedFuture(selected);
                    }
                }
                return open.send(command);
            } catch (IOException e) {
                close();
                return CompletableFuture.failedFuture(e);
            }
        }

        synchronized void close() {
            if (link != null) {
                link.close();
                link = null;
            }
        }
    }

    @Override
    public void close() {
        connections.values().forEach(some -> some.forEach(Connection::close));
    }
}
