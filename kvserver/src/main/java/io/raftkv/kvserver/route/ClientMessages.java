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
import io.raftkv.kvserver.pubsub.Subscriptions;
import io.raftkv.kvserver.pubsub.Subscriptions.Kind;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.ClientFields;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.RespConnection;
import java.nio.charset.StandardCharsets;

/**
 * Connects the clients of a server with publish/subscribe, keyspace events and invalidations.
 *
 * <p>Threads: the loops of the connections.
 */
public final class ClientMessages {

    private final PubSub pubsub;
    private final PeerMessages peers;
    private final ChangeNotifier notifier;
    private final PubSubCommands commands;
    private final PlainPubSub plain;

    public ClientMessages(LocalShards shards, AccessLog accessLog, CommandStatistics statistics, Monitors monitors) {
        ShardTable table = shards.table;
        Limits limits = shards.limits;
        pubsub = new PubSub(shards.memory.subscriptions);
        peers = new PeerMessages(table, shards.memory.messages);
        notifier = new ChangeNotifier(
                table,
                shards.memory.tracking,
                pubsub,
                peers,
                new ScriptEffects(pubsub, peers, accessLog, statistics, monitors));
        commands = new PubSubCommands(table, limits, pubsub, peers);
        plain = new PlainPubSub(pubsub, peers);
    }

    public PubSub pubsub() {
        return pubsub;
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

    public Subscriptions connected(RespConnection connection) {
        peers.use(connection.eventLoop());
        return pubsub.open(connection, connection.isAtSecondPort());
    }

    /** Ends the subscriptions and the cache of a client. */
    public void reset(RespConnection connection) {
        ClientState client = ClientState.of(connection);
        pubsub.unsubscribeAll(client.subscriptions);
        if (client.tracked != null) {
            notifier.track(client.tracked, null);
        }
    }

    public void disconnected(ClientState client) {
        pubsub.close(client.subscriptions);
        if (client.tracked != null) {
            notifier.close(client.tracked);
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
