package io.raftkv.kvserver.route;

import io.raftkv.access.AccessLog;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.Monitors;
import io.raftkv.kvserver.pubsub.ChangeNotifier;
import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.kvserver.pubsub.PubSub;
import io.raftkv.kvserver.pubsub.ScriptEffects;
import io.raftkv.kvserver.pubsub.SentinelChannel;
import io.raftkv.kvserver.pubsub.Subscriptions;
import io.raftkv.kvserver.pubsub.Subscriptions.Kind;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.ClientFields;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.RespConnection;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Connects the clients of a server with publish/subscribe, keyspace events and invalidations.
 *
 * <p>Threads: the loops of the connections.
 */
public final class ClientMessages {

    /** Besides scripts. */
    private static final Set<String> PUBLISHING = Set.of("exec", "publish", "spublish");

    private final PubSub pubsub;
    /** The subscriptions at the Sentinel port. No message of a client reaches them. */
    private final PubSub ofSentinel;

    private final PeerMessages peers;
    private final ChangeNotifier notifier;
    private final PubSubCommands commands;
    private final PubSubCommands sentinelCommands;
    private final PlainPubSub plain;
    private final ClientCounts counts = new ClientCounts();

    public ClientMessages(LocalShards shards, AccessLog accessLog, CommandStatistics statistics, Monitors monitors) {
        ShardTable table = shards.table;
        Limits limits = shards.limits;
        pubsub = new PubSub(shards.memory.subscriptions);
        ofSentinel = new PubSub(shards.memory.subscriptions);
        peers = new PeerMessages(table, shards.memory.messages);
        notifier = new ChangeNotifier(
                table,
                shards.memory.tracking,
                pubsub,
                peers,
                new ScriptEffects(pubsub, peers, accessLog, statistics, monitors));
        commands = new PubSubCommands(table, limits, pubsub, peers);
        sentinelCommands = new PubSubCommands(table, limits, ofSentinel, peers);
        plain = new PlainPubSub(pubsub, peers);
    }

    public PubSub pubsub() {
        return pubsub;
    }

    public ClientCounts counts() {
        return counts;
    }

    public PeerMessages peers() {
        return peers;
    }

    public PubSubCommands commands() {
        return commands;
    }

    /** Returns the commands of publish/subscribe that are different for clients without cluster support. */
    public PlainPubSub plain() {
        return plain;
    }

    /** Adds the commands by which the clients of the Sentinel port listen. */
    public void registerForSentinel(CommandTable rows) {
        sentinelCommands.registerListening(rows);
    }

    /** Sends a message of this server as a Sentinel. */
    public void announce(SentinelChannel channel, String message) {
        pubsub.announce(channel, message);
        ofSentinel.announce(channel, message);
    }

    /** Returns the number of clients with subscriptions. */
    public long subscribers() {
        return pubsub.subscribers() + ofSentinel.subscribers();
    }

    private PubSub pubsubOf(Port port) {
        return port == Port.SENTINEL ? ofSentinel : pubsub;
    }

    /** See {@link PubSub#afterMessages}. */
    public void afterMessages(RespConnection connection, Runnable task) {
        pubsubOf(ClientState.of(connection).port).afterMessages(connection, task);
    }

    /** See {@link PubSub#withdrawAll}. */
    public void withdrawAll(RespConnection connection) {
        ClientState client = ClientState.of(connection);
        pubsubOf(client.port).withdrawAll(client.subscriptions);
    }

    public ChangeNotifier notifier() {
        return notifier;
    }

    /** Adds the subcommands of CLIENT for clients with caches. */
    public void register(ConnectionCommands connections) {
        TrackingCommands tracking = new TrackingCommands(pubsub, notifier);
        connections
                .client()
                .register(KvCommands.subcommand("client|tracking"), tracking::tracking)
                .register(KvCommands.subcommand("client|caching"), tracking::caching)
                .register(KvCommands.subcommand("client|getredir"), tracking::redirection)
                .register(KvCommands.subcommand("client|trackinginfo"), tracking::info);
    }

    public Subscriptions connected(RespConnection connection, Port port) {
        peers.use(connection.eventLoop());
        return pubsubOf(port).open(connection, port != Port.CLUSTER);
    }

    /** Ends the subscriptions and the cache of a client. */
    public void reset(RespConnection connection) {
        ClientState client = ClientState.of(connection);
        pubsubOf(client.port).unsubscribeAll(client.subscriptions);
        if (client.tracked != null) {
            notifier.track(client.tracked, null);
            client.countTracking(false);
        }
    }

    public void disconnected(ClientState client) {
        pubsubOf(client.port).close(client.subscriptions);
        if (client.tracked != null) {
            notifier.close(client.tracked);
            client.countTracking(false);
        }
    }

    /** Adds what CLIENT LIST shows about messages. */
    public static void describe(ClientState client, ClientFields fields) {
        if (!client.subscriptions.isEmpty()) {
            fields.flag('P')
                    .set("sub", client.subscriptions.names(Kind.CHANNEL).size())
                    .set("psub", client.subscriptions.names(Kind.PATTERN).size())
                    .set("ssub", client.subscriptions.names(Kind.SHARD_CHANNEL).size());
        }
        TrackedClient tracked = client.tracked;
        TrackedClient.Options options = tracked == null ? null : tracked.options();
        if (tracked != null && options != null) {
            fields.flag('t').set("redir", options.redirect());
            if (options.isBroadcast()) {
                fields.flag('B');
            }
            if (tracked.hasBrokenRedirect()) {
                fields.flag('R');
            }
        }
    }

    /** Returns whether a command may send messages to its own client. As in Redis, they follow its reply. */
    public static boolean mayCause(@Nullable CommandSpec command) {
        return command != null && (command.flags().contains("may_replicate") || PUBLISHING.contains(command.name()));
    }

    /** A command was executed. CLIENT CACHING is valid for the next command that is not CLIENT, or for a whole transaction. */
    public static void executed(ClientState client, byte[][] args) {
        if (client.tracked != null
                && client.tracked.isCaching()
                && client.transaction == null
                && !new String(args[0], StandardCharsets.ISO_8859_1).equalsIgnoreCase("client")) {
            client.tracked.setCaching(false);
        }
    }
}
