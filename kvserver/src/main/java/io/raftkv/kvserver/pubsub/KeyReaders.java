package io.raftkv.kvserver.pubsub;

import io.raftkv.kvserver.engine.Key;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The clients that have read keys of a shard since the last change of these keys.
 *
 * <p>Threads: the loop of the shard.
 */
final class KeyReaders {
    private final ClientCaches caches;
    /** The key that was read first is first. */
    private Map<Key, Set<TrackedClient>> readers = new LinkedHashMap<>();

    KeyReaders(ClientCaches caches) {
        this.caches = caches;
    }

    boolean isEmpty() {
        return readers.isEmpty();
    }

    /** Notes that a client reads keys now. If the ledger needs the memory, the clients of the oldest ones get an invalidation. */
    void add(TrackedClient client, Key[] keys) {
        for (Key key : keys) {
            Set<TrackedClient> before = readers.get(key);
            if (before == null) {
                readers.put(key, Collections.singleton(client));
                caches.count(key, 0, 1);
            } else if (!before.contains(client)) {
                Set<TrackedClient> more = before.size() == 1 ? new HashSet<>(before) : before;
                more.add(client);
                readers.put(key, more);
                caches.count(key, more.size() - 1, more.size());
            }
        }
        // More keys go than come, but few at a time: each one is a message, and the loop has other work.
        dropOldest(Math.min(readers.size() - keys.length, 2L * keys.length));
    }

    /** Invalidates up to so many keys, as long as the ledger needs their memory. Returns whether it needs more. */
    boolean dropOldest(long most) {
        for (long i = 0; i < most && !readers.isEmpty() && caches.isFull(); i++) {
            Key oldest = readers.keySet().iterator().next();
            remove(oldest).forEach(reader -> reader.invalidate(List.of(oldest)));
        }
        return !readers.isEmpty() && caches.isFull();
    }

    /** Removes a key, and returns its readers. */
    Set<TrackedClient> remove(Key key) {
        Set<TrackedClient> clients = readers.remove(key);
        if (clients == null) {
            return Set.of();
        }
        caches.count(key, clients.size(), 0);
        return clients;
    }

    /** Removes all keys, and returns their readers. */
    Set<TrackedClient> removeAll() {
        Set<TrackedClient> clients = new HashSet<>();
        readers.forEach((key, ofKey) -> {
            clients.addAll(ofKey);
            caches.count(key, ofKey.size(), 0);
        });
        readers = new LinkedHashMap<>(); // A cleared map keeps its table.
        return clients;
    }
}
