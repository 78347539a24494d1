package io.raftkv.kvserver.route;

import io.raftkv.kvserver.shard.request.DatabaseKey;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts for INFO the clients of a server, and what they watch and track. Many clients send INFO when they connect, so it must not ask each
 * connection.
 *
 * <p>Threads: any.
 */
public final class ClientCounts {
    private final AtomicLong connected = new AtomicLong();
    private final AtomicLong tracking = new AtomicLong();
    private final AtomicLong watching = new AtomicLong();
    /** The number of clients for each key. */
    private final Map<DatabaseKey, Integer> watchers = new ConcurrentHashMap<>();

    /** Returns the number of open connections, without those of other servers. */
    public long connectedClients() {
        return connected.get();
    }

    public long trackingClients() {
        return tracking.get();
    }

    public long watchingClients() {
        return watching.get();
    }

    public int watchedKeys() {
        return watchers.size();
    }

    void addConnected(int clients) {
        connected.addAndGet(clients);
    }

    void addTracking(int clients) {
        tracking.addAndGet(clients);
    }

    /** Adds a key to those of one client. */
    void watch(Set<DatabaseKey> ofClient, DatabaseKey key) {
        if (ofClient.add(key)) {
            watchers.merge(key, 1, Integer::sum);
            watching.addAndGet(ofClient.size() == 1 ? 1 : 0);
        }
    }

    /** Removes all keys of a client, which has some. */
    void unwatch(Set<DatabaseKey> ofClient) {
        watching.decrementAndGet();
        ofClient.forEach(key -> watchers.computeIfPresent(key, (same, clients) -> clients == 1 ? null : clients - 1));
    }
}
