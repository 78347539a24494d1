package io.raftkv.kvserver.pubsub;

import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The channels and patterns of one client.
 *
 * <p>Threads: any. The loop of the connection changes them; the loop of a shard also adds the channels of this shard.
 */
public final class Subscriptions {
    /** What a client can subscribe to. */
    public enum Kind {
        CHANNEL("subscribe"),
        PATTERN("psubscribe"),
        /** A channel of SSUBSCRIBE. For cluster clients, it belongs to a hash slot. */
        SHARD_CHANNEL("ssubscribe");

        private final String subscribed;
        private final String unsubscribed;

        Kind(String command) {
            subscribed = command;
            unsubscribed = command.replace("sub", "unsub");
        }
    }

    private final RespConnection connection;
    private final boolean isPlain;
    private final Map<Kind, Map<Bytes, Subscription>> names = new EnumMap<>(Kind.class);
    private volatile int count;
    private boolean closed;
    /** Completes when the client has the reply to its last SSUBSCRIBE. Threads: the loop of the connection. */
    private @Nullable CompletableFuture<?> confirmed;

    /** @param isPlain whether the client has no cluster support */
    Subscriptions(RespConnection connection, boolean isPlain) {
        this.connection = connection;
        this.isPlain = isPlain;
    }

    /** Returns whether the client has no cluster support. Then its channels of {@link Kind#SHARD_CHANNEL} belong to no shard. */
    boolean isPlain() {
        return isPlain;
    }

    public RespConnection connection() {
        return connection;
    }

    /** Returns whether the client has subscribed to anything. */
    public boolean isEmpty() {
        return count == 0;
    }

    /** Returns the names of one kind, in the order of their subscription. */
    public synchronized List<Bytes> names(Kind kind) {
        return List.copyOf(names.getOrDefault(kind, Map.of()).keySet());
    }

    synchronized @Nullable Subscription find(Kind kind, Bytes name) {
        return names.getOrDefault(kind, Map.of()).get(name);
    }

    /** Returns the new subscription; null if the client has it already, or its connection is closed. */
    synchronized @Nullable Subscription add(Kind kind, Bytes name) {
        if (closed || find(kind, name) != null) {
            return null;
        }
        Subscription added = new Subscription(this);
        names.computeIfAbsent(kind, k -> new LinkedHashMap<>()).put(name, added);
        count++;
        return added;
    }

    /** Returns the subscription that has ended, or null. */
    synchronized @Nullable Subscription remove(Kind kind, Bytes name) {
        Map<Bytes, Subscription> ofKind = names.get(kind);
        Subscription removed = ofKind == null ? null : ofKind.remove(name);
        if (removed != null) {
            removed.end();
            count--;
        }
        return removed;
    }

    /** Refuses all later names. */
    synchronized void close() {
        closed = true;
    }

    /** Returns the number that clients get with each confirmation: channels and patterns count together, channels of shards alone. */
    synchronized int count(Kind kind) {
        int shardChannels = names.getOrDefault(Kind.SHARD_CHANNEL, Map.of()).size();
        return kind == Kind.SHARD_CHANNEL ? shardChannels : count - shardChannels;
    }

    /** Confirms a subscription to the client. */
    public void confirm(Kind kind, Bytes name, int newCount) {
        connection.message(notice(kind.subscribed, name, newCount));
    }

    /** Notes that a shard adds subscriptions, and that the client has their confirmations when {@code reply} completes. */
    public void awaitConfirmations(CompletableFuture<?> reply) {
        confirmed = reply;
    }

    /** Runs a task as soon as the client knows of all its subscriptions. */
    void afterConfirmations(Runnable task) {
        if (confirmed == null) {
            task.run();
        } else {
            confirmed.thenRun(task);
        }
    }

    /** Confirms the end of a subscription, or that there was none if {@code name} is null. */
    void confirmEnd(Kind kind, @Nullable Bytes name) {
        connection.messageBehindReplies(notice(kind.unsubscribed, name, count(kind)));
    }

    private static RespValue.Push notice(String word, @Nullable Bytes name, int newCount) {
        return RespValue.push(
                word, name == null ? RespValue.nil() : RespValue.bulk(name.toArray()), RespValue.integer(newCount));
    }
}
