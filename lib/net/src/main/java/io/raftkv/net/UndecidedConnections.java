package io.raftkv.net;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The accepted connections whose other side has not shown yet who it is. If there are too many, the host with the most
 * loses its oldest one. So a host that opens many connections cannot keep the members of a cluster from connecting.
 *
 * <p>Threads: any.
 *
 * @param <C> the type of the connections
 */
public final class UndecidedConnections<C> {
    /** By host, never empty, the oldest first. The key is null for a connection that broke before it was accepted. */
    private final Map<@Nullable Object, Set<C>> hosts = new LinkedHashMap<>();

    private int size;

    private static @Nullable Object hostOf(@Nullable SocketAddress address) {
        return address instanceof InetSocketAddress internet ? internet.getAddress() : address;
    }

    public synchronized int size() {
        return size;
    }

    public synchronized void add(@Nullable SocketAddress from, C connection) {
        hosts.computeIfAbsent(hostOf(from), host -> new LinkedHashSet<>()).add(connection);
        size++;
    }

    /** Removes a connection, unless it was removed before. */
    public synchronized void remove(@Nullable SocketAddress from, C connection) {
        Object host = hostOf(from);
        Set<C> ofHost = hosts.get(host);
        if (ofHost != null && ofHost.remove(connection)) {
            size--;
            if (ofHost.isEmpty()) {
                hosts.remove(host);
            }
        }
    }

    /** Removes the connection that has to make room for the others, and returns it; null if there is none. */
    public synchronized @Nullable C removeOne() {
        if (hosts.isEmpty()) {
            return null;
        }
        Map.Entry<@Nullable Object, Set<C>> most =
                Collections.max(hosts.entrySet(), Comparator.comparingInt(host -> host.getValue()
                        .size()));
        C oldest = most.getValue().iterator().next();
        most.getValue().remove(oldest);
        size--;
        if (most.getValue().isEmpty()) {
            hosts.remove(most.getKey());
        }
        return oldest;
    }

    /** Returns all connections. */
    public synchronized Collection<C> all() {
        return hosts.values().stream().flatMap(Collection::stream).toList();
    }
}
