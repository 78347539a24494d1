package io.raftkv.kvserver.pubsub;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A client that keeps values in a cache of its own, and gets an invalidation when one of them changes, see {@code CLIENT TRACKING}.
 *
 * <p>Threads: {@link #invalidate} any; the rest the loop of the connection.
 */
public final class TrackedClient {
    private static final String CHANNEL = "__redis__:invalidate";

    /**
     * The options of {@code CLIENT TRACKING ON}.
     *
     * @param redirect the id of the connection that gets the invalidations; 0 for the client's own
     * @param isBroadcast whether the client gets an invalidation for all keys with its prefixes, read or not
     * @param optIn whether only reads after {@code CLIENT CACHING YES} count
     * @param optOut whether reads after {@code CLIENT CACHING NO} do not count
     * @param noLoop whether the client's own writes need no invalidation
     */
    public record Options(
            long redirect, boolean isBroadcast, boolean optIn, boolean optOut, boolean noLoop, List<byte[]> prefixes) {}

    private final LongFunction<@Nullable Subscriptions> clients;
    private final boolean isPlain;
    /** The shards whose keys the client can read. */
    private final IntPredicate shards;
    /** Null when the connection is closed. Tables of keys may contain this object for longer. */
    private volatile @Nullable Subscriptions client;

    private volatile @Nullable Options options;
    /** The id of the closed connection that has missed an invalidation, or 0. */
    private volatile long brokenRedirect;

    private boolean isCaching;

    /**
     * Creates a cluster client.
     *
     * @param clients returns an open connection by its id, or null
     */
    public TrackedClient(Subscriptions client, LongFunction<@Nullable Subscriptions> clients) {
        this(client, clients, false, shard -> true);
    }

    /**
     * Creates a client without cluster support.
     *
     * @param shards accepts the shards of its databases
     */
    public TrackedClient(Subscriptions client, LongFunction<@Nullable Subscriptions> clients, IntPredicate shards) {
        this(client, clients, true, shards);
    }

    private TrackedClient(
            Subscriptions client, LongFunction<@Nullable Subscriptions> clients, boolean isPlain, IntPredicate shards) {
        this.client = client;
        this.clients = clients;
        this.isPlain = isPlain;
        this.shards = shards;
    }

    /** Returns whether the client has no cluster support, and so other keys than cluster clients. */
    boolean isPlain() {
        return isPlain;
    }

    /** Returns whether the client can read keys of a shard. */
    boolean uses(int shard) {
        return shards.test(shard);
    }

    /** Returns the options, or null if tracking is off. */
    public @Nullable Options options() {
        return options;
    }

    void setOptions(@Nullable Options newOptions) {
        options = newOptions;
        brokenRedirect = 0;
        isCaching = false;
    }

    /** Returns whether an invalidation could not be sent, because the other connection was closed. */
    public boolean hasBrokenRedirect() {
        Options now = options;
        return now != null && now.redirect != 0 && now.redirect == brokenRedirect;
    }

    /** Returns whether {@code CLIENT CACHING} was sent for the next command. */
    public boolean isCaching() {
        return isCaching;
    }

    public void setCaching(boolean isForNext) {
        isCaching = isForNext;
    }

    /** Returns whether the client may keep what the present command reads. */
    public boolean mayKeep() {
        Options now = options;
        return now != null && (!now.optIn || isCaching) && (!now.optOut || !isCaching);
    }

    /** Returns whether the client must drop what the present command reads, if no shard notes these reads. */
    public boolean needsNotedReads() {
        return mayKeep() && !isBroadcast();
    }

    /** Returns whether the client gets an invalidation for each change of a key with its prefixes, whatever it has read. */
    boolean isBroadcast() {
        Options now = options;
        return now != null && now.isBroadcast;
    }

    /** Returns whether the client gets invalidations for this key without reading it. */
    boolean hasPrefixOf(Key key) {
        return prefixOf(options, key) >= 0;
    }

    /** Returns the place of the prefix of a key among those of the client, or -1. */
    private static int prefixOf(@Nullable Options now, Key key) {
        byte[] bytes = key.bytes();
        for (int i = 0; now != null && i < now.prefixes.size(); i++) {
            byte[] prefix = now.prefixes.get(i);
            if (bytes.length >= prefix.length && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length)) {
                return i;
            }
        }
        return -1;
    }

    /** Sends one invalidation for each prefix, as Redis does. */
    void invalidateByPrefix(@Nullable Options now, Collection<Key> keys) {
        keys.stream()
                .collect(Collectors.groupingBy(key -> prefixOf(now, key), TreeMap::new, Collectors.toList()))
                .values()
                .forEach(ofPrefix -> invalidate(now, ofPrefix));
    }

    /** Returns null after {@link #close}. */
    @Nullable
    RespConnection connection() {
        Subscriptions open = client;
        return open == null ? null : open.connection();
    }

    void close() {
        options = null;
        client = null;
    }

    /** Tells the client to drop the values of these keys, or all values if {@code keys} is null. */
    public void invalidate(@Nullable Collection<Key> keys) {
        invalidate(options, keys);
    }

    /** @param now the options that hold for this invalidation; null to send none */
    void invalidate(@Nullable Options now, @Nullable Collection<Key> keys) {
        Subscriptions receiver = client;
        if (now == null || receiver == null || keys != null && keys.isEmpty()) {
            return;
        }
        Subscriptions target = now.redirect == 0 ? receiver : clients.apply(now.redirect);
        if (target == null) {
            brokenRedirect = now.redirect;
            send(receiver, RespValue.push("tracking-redir-broken", RespValue.integer(now.redirect)), false);
            return;
        }
        RespValue value = keys == null
                ? RespValue.nil()
                : RespValue.array(
                        keys.stream().map(key -> RespValue.bulk(key.bytes())).toList());
        send(target, RespValue.push("invalidate", value), now.redirect != 0);
    }

    /**
     * Sends a message in the form that the receiver expects. That is decided on its loop, because it can change until then.
     *
     * @param reachesSubscriber whether a subscriber with protocol 2 gets the message too
     */
    private static void send(Subscriptions receiver, RespValue.Push message, boolean reachesSubscriber) {
        RespConnection connection = receiver.connection();
        if (!connection.eventLoop().inEventLoop()) {
            connection.runOnLoop(() -> send(receiver, message, reachesSubscriber));
        } else if (connection.protocol() == 3) {
            connection.messageBehindReplies(message);
        } else if (reachesSubscriber && !receiver.isEmpty()) {
            connection.messageBehindReplies(RespValue.push(
                    "message", RespValue.bulk(CHANNEL), message.items().get(1)));
        }
    }
}
