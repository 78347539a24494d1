package io.raftkv.kvserver.pubsub;

import io.raftkv.kvserver.pubsub.Subscriptions.Kind;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.KeySlot;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.Broadcaster;
import io.raftkv.resp.Glob;
import io.raftkv.resp.RespConnection;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of the clients of one server, and the delivery of messages to these clients.
 *
 * <p>Threads: any.
 */
public final class PubSub {
    private static final byte[] MESSAGE = ascii("message");
    private static final byte[] PATTERN_MESSAGE = ascii("pmessage");
    private static final byte[] SHARD_MESSAGE = ascii("smessage");

    /** Steps to compare one channel with all patterns: about a millisecond, because the loop of a shard may do it. */
    private static final int MAX_STEPS = 1_000_000;

    /** Memory of a subscription, besides its name. */
    public static final long NAME_BYTES = 200;

    private final Channels channels = new Channels();
    private final Channels patterns = new Channels();
    /** The channels of SSUBSCRIBE in the shards that this server leads. */
    private final Channels shardChannels = new Channels();
    /** Those of clients without cluster support. */
    private final Channels plainShardChannels = new Channels();

    /** Memory of all subscriptions. */
    private final Account account;

    /** All open connections by id. */
    private final Map<Long, Subscriptions> clients = new ConcurrentHashMap<>();

    /** The number of subscriptions to channels and patterns. */
    private final AtomicLong subscriptions = new AtomicLong();
    /** The number of clients with subscriptions. */
    private final AtomicLong subscribers = new AtomicLong();

    private final Broadcaster broadcaster = new Broadcaster();
    private final OpenPublications publications = new OpenPublications();

    private final DropLog tooManySteps = new DropLog(
            "clients with patterns may miss messages, because it takes too many steps to compare the channel with the patterns");
    private final DropLog behind = new DropLog("clients miss messages, because an event loop is too far behind");

    public PubSub(Account account) {
        this.account = account;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Adds a client that has connected.
     *
     * @param isPlain whether the client has no cluster support
     */
    public Subscriptions open(RespConnection connection, boolean isPlain) {
        Subscriptions client = new Subscriptions(connection, isPlain);
        clients.put(connection.id(), client);
        return client;
    }

    /** Returns an open connection by its id, or null. */
    public @Nullable Subscriptions client(long id) {
        return clients.get(id);
    }

    private static long bytesOf(Bytes name) {
        return NAME_BYTES + name.length();
    }

    private Channels registry(boolean isPlain, Kind kind) {
        return switch (kind) {
            case CHANNEL -> channels;
            case PATTERN -> patterns;
            case SHARD_CHANNEL -> isPlain ? plainShardChannels : shardChannels;
        };
    }

    /**
     * Adds a subscription. A cluster client's channel of a shard must be added on the loop of the shard, while this server leads it.
     *
     * @return the number for the confirmation
     */
    public int subscribe(Subscriptions client, Kind kind, Bytes name) {
        synchronized (client) { // Both places must agree, also if the shard moves or the connection ends now.
            boolean wasEmpty = client.isEmpty();
            Subscription added = client.add(kind, name);
            if (added != null) {
                subscribers.addAndGet(wasEmpty ? 1 : 0);
                account.add(bytesOf(name));
                registry(client.isPlain(), kind).add(name, added);
                subscriptions.addAndGet(kind == Kind.SHARD_CHANNEL ? 0 : 1);
            }
            return client.count(kind);
        }
    }

    /**
     * Ends subscriptions of a client. It gets the messages that were published before, and then a confirmation for each name.
     *
     * @param then runs after that, on the loop of the connection
     */
    public void unsubscribe(Subscriptions client, Kind kind, List<Bytes> names, Runnable then) {
        names.forEach(name -> withdraw(kind, name, client.find(kind, name)));
        afterMessages(client.connection(), () -> {
            for (Bytes name : names) {
                end(client, kind, name);
                client.confirmEnd(kind, name);
            }
            if (names.isEmpty()) {
                client.confirmEnd(kind, null);
            }
            then.run();
        });
    }

    /** Runs a task on the loop of a connection, after all messages whose publishers have counted the connection. */
    public void afterMessages(RespConnection connection, Runnable task) {
        publications.afterAll(() -> broadcaster.afterMessages(connection, task));
    }

    /** Sends no further message to a client, whose subscriptions must end soon. Those on their way still arrive. */
    public void withdrawAll(Subscriptions client) {
        for (Kind kind : Kind.values()) {
            client.names(kind).forEach(name -> withdraw(kind, name, client.find(kind, name)));
        }
    }

    /** Sends no further message to a subscription. Those on their way still arrive. */
    private void withdraw(Kind kind, Bytes name, @Nullable Subscription subscription) {
        if (subscription != null) {
            registry(subscription.client.isPlain(), kind).remove(name, subscription);
        }
    }

    /** Threads: the loop of the connection. */
    private void end(Subscriptions client, Kind kind, Bytes name) {
        synchronized (client) {
            Subscription ended = client.remove(kind, name);
            if (ended != null) {
                subscribers.addAndGet(client.isEmpty() ? -1 : 0);
                account.release(bytesOf(name));
                withdraw(kind, name, ended);
                subscriptions.addAndGet(kind == Kind.SHARD_CHANNEL ? 0 : -1);
            }
        }
    }

    /** Ends all subscriptions of a client at once, without confirmations. Threads: the loop of the connection. */
    public void unsubscribeAll(Subscriptions client) {
        if (!client.isEmpty()) {
            for (Kind kind : Kind.values()) {
                client.names(kind).forEach(name -> end(client, kind, name));
            }
        }
    }

    /** Ends all subscriptions of a client whose connection was closed. */
    public void close(Subscriptions client) {
        clients.remove(client.connection().id());
        client.close();
        unsubscribeAll(client);
    }

    /**
     * Ends all subscriptions to channels of hash slots that this server does not serve any more. The clients get {@code sunsubscribe}, as from
     * Redis when a slot moves, and subscribe at the new leader.
     */
    public void leaveSlots(IntPredicate isLeft) {
        shardChannels.forEach((name, ofName) -> {
            if (isLeft.test(KeySlot.of(name.toArray()))) {
                Arrays.stream(ofName).forEach(subscription -> leave(name, subscription));
            }
        });
    }

    private void leave(Bytes name, Subscription subscription) {
        Subscriptions client = subscription.client;
        shardChannels.remove(name, subscription);
        Runnable notice = () -> {
            if (subscription.isActive()) {
                end(client, Kind.SHARD_CHANNEL, name);
                client.confirmEnd(Kind.SHARD_CHANNEL, name);
            }
        };
        afterMessages(client.connection(), () -> client.afterConfirmations(notice));
    }

    /** Sends a message of a client to the subscribers of a channel and of matching patterns. Clients trust the channels of Sentinel, so
     * these get no such message.
     *
     * @param publisher see {@link Broadcaster#send}
     * @return the number of clients and patterns that get the message
     */
    public int publish(@Nullable RespConnection publisher, byte[] channel, byte[] message) {
        return SentinelChannel.has(channel) ? 0 : deliver(publisher, channel, message, false);
    }

    /** Like {@link #publish}, for the subscribers at the cluster port only. */
    public int publishToClusterClients(byte[] channel, byte[] message) {
        return SentinelChannel.has(channel) ? 0 : deliver(null, channel, message, true);
    }

    /** Sends a message of this server as a Sentinel. */
    public void announce(SentinelChannel channel, String message) {
        deliver(null, channel.bytes().toArray(), message.getBytes(StandardCharsets.UTF_8), false);
    }

    private int deliver(@Nullable RespConnection publisher, byte[] channel, byte[] message, boolean skipsPlain) {
        try (var _ = publications.begin()) {
            return send(filtered(channels.of(Bytes.wrap(channel)), skipsPlain), publisher, MESSAGE, channel, message)
                    + sendToPatterns(publisher, channel, message, skipsPlain);
        }
    }

    private int sendToPatterns(@Nullable RespConnection publisher, byte[] channel, byte[] message, boolean skipsPlain) {
        if (patterns.isEmpty()) {
            return 0;
        }
        Glob glob = new Glob(new byte[0]);
        List<Bytes> matching = new ArrayList<>();
        for (Bytes pattern : patterns.names()) {
            glob = new Glob(pattern.toArray(), glob);
            if (glob.matches(channel)) {
                matching.add(pattern);
            }
            if (glob.steps() > MAX_STEPS) {
                tooManySteps.count();
                break;
            }
        }
        int count = 0;
        try (Broadcaster.Series series = broadcaster.series(publisher)) {
            for (Bytes pattern : matching) {
                Subscription[] receivers = filtered(patterns.of(pattern), skipsPlain);
                if (receivers.length > 0
                        && !series.send(receivers, PATTERN_MESSAGE, pattern.toArray(), channel, message)) {
                    behind.count();
                }
                count += receivers.length;
            }
        }
        return count;
    }

    private static Subscription[] filtered(Subscription[] receivers, boolean skipsPlain) {
        return skipsPlain
                ? Arrays.stream(receivers)
                        .filter(receiver -> !receiver.client.isPlain())
                        .toArray(Subscription[]::new)
                : receivers;
    }

    /** Sends a message to the subscribers of a channel in a shard that this server leads. Returns their number. */
    public int publishInShard(@Nullable RespConnection publisher, byte[] channel, byte[] message) {
        return sendInShard(shardChannels, publisher, channel, message);
    }

    /** Sends a message to the subscribers of SSUBSCRIBE without cluster support. Returns their number. */
    public int publishWithoutShard(@Nullable RespConnection publisher, byte[] channel, byte[] message) {
        return sendInShard(plainShardChannels, publisher, channel, message);
    }

    private int sendInShard(Channels registry, @Nullable RespConnection publisher, byte[] channel, byte[] message) {
        try (var _ = publications.begin()) {
            return send(registry.of(Bytes.wrap(channel)), publisher, SHARD_MESSAGE, channel, message);
        }
    }

    private int send(Subscription[] receivers, @Nullable RespConnection publisher, byte[]... items) {
        if (receivers.length > 0 && !broadcaster.send(receivers, publisher, items)) {
            behind.count();
        }
        return receivers.length;
    }

    /** Returns whether a message could have a receiver. */
    public boolean hasSubscribers() {
        return subscriptions.get() > 0;
    }

    /** Returns the number of clients with subscriptions. */
    public long subscribers() {
        return subscribers.get();
    }

    /** Returns the channels with subscribers. */
    public Collection<Bytes> channels() {
        return channels.names();
    }

    /** Returns the channels of SSUBSCRIBE with subscribers of one kind. */
    public Collection<Bytes> shardChannels(boolean isPlain) {
        return registry(isPlain, Kind.SHARD_CHANNEL).names();
    }

    /** Returns the patterns with subscribers. */
    public Collection<Bytes> patterns() {
        return patterns.names();
    }

    /** Returns the number of patterns with subscribers. */
    public int patternCount() {
        return patterns.names().size();
    }

    /** Returns the number of subscribers of a channel. */
    public int subscriberCount(boolean isPlain, Kind kind, Bytes channel) {
        return registry(isPlain, kind).of(channel).length;
    }
}
