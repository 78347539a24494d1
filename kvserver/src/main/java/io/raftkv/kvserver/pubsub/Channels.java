package io.raftkv.kvserver.pubsub;

import io.raftkv.raft.Bytes;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/**
 * Finds the subscribers of channels or patterns. Each change replaces the array of one name, so that a message needs no lock and no copy.
 *
 * <p>Threads: any.
 */
final class Channels {
    private static final Subscription[] NONE = {};

    private final ConcurrentHashMap<Bytes, Subscription[]> subscribers = new ConcurrentHashMap<>();

    void add(Bytes name, Subscription subscription) {
        subscribers.merge(name, new Subscription[] {subscription}, (before, one) -> {
            Subscription[] more = Arrays.copyOf(before, before.length + 1);
            more[before.length] = subscription;
            return more;
        });
    }

    void remove(Bytes name, Subscription subscription) {
        subscribers.computeIfPresent(name, (key, before) -> {
            int at = Arrays.asList(before).indexOf(subscription);
            if (at < 0) {
                return before;
            } else if (before.length == 1) {
                return null;
            }
            Subscription[] fewer = Arrays.copyOf(before, before.length - 1);
            System.arraycopy(before, at + 1, fewer, at, fewer.length - at);
            return fewer;
        });
    }

    /** Returns the subscribers of a name. The caller must not change the array. */
    Subscription[] of(Bytes name) {
        return subscribers.getOrDefault(name, NONE);
    }

    Set<Bytes> names() {
        return subscribers.keySet();
    }

    void forEach(BiConsumer<Bytes, Subscription[]> visitor) {
        subscribers.forEach(visitor);
    }

    boolean isEmpty() {
        return subscribers.isEmpty();
    }
}
