package io.raftkv.kvserver.route;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.pubsub.ChangeNotifier;
import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.kvserver.pubsub.PubSub;
import io.raftkv.kvserver.pubsub.Subscriptions;
import io.raftkv.kvserver.pubsub.Subscriptions.Kind;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes the commands of publish/subscribe. They run after all earlier commands of the connection have their reply: whoever gets the
 * message {@code changed} after {@code SET k v; PUBLISH changed k} must read the new value.
 *
 * <p>Threads: the loops of the connections.
 */
public final class PubSubCommands {
    /** The commands that a client with protocol 2 may send while it has subscriptions. */
    private static final Set<String> ALLOWED = Set.of(
            "subscribe",
            "unsubscribe",
            "psubscribe",
            "punsubscribe",
            "ssubscribe",
            "sunsubscribe",
            "ping",
            "quit",
            "reset");

    private final ShardTable table;
    private final Limits limits;
    private final PubSub pubsub;
    private final PeerMessages peers;

    PubSubCommands(ShardTable table, Limits limits, PubSub pubsub, PeerMessages peers) {
        this.table = table;
        this.limits = limits;
        this.pubsub = pubsub;
        this.peers = peers;
    }

    /** Adds the commands to a table. */
    public void register(CommandTable rows) {
        registerListening(rows);
        Handlers.add(rows, "ssubscribe", this::subscribeInShard);
        Handlers.add(rows, "sunsubscribe", unsubscribe(Kind.SHARD_CHANNEL));
        Handlers.add(
                rows,
                "publish",
                (connection, args, reply) -> reply.inOrder(() -> reply.integer(publish(connection, args[1], args[2]))));
        Handlers.add(rows, "spublish", this::publishInShard);
        rows.register(new PubSubInfo(pubsub, false).table());
    }

    /** Adds the commands of a client that only listens to channels and patterns. */
    void registerListening(CommandTable rows) {
        Handlers.add(rows, "subscribe", subscribe(Kind.CHANNEL));
        Handlers.add(rows, "psubscribe", subscribe(Kind.PATTERN));
        Handlers.add(rows, "unsubscribe", unsubscribe(Kind.CHANNEL));
        Handlers.add(rows, "punsubscribe", unsubscribe(Kind.PATTERN));
        Handlers.add(rows, "ping", (connection, args, reply) -> {
            RespValue pong = pong(connection, args);
            if (pong == null) {
                ConnectionCommands.ping(connection, args, reply);
            } else {
                reply.send(pong);
            }
        });
    }

    private static Subscriptions subscriptionsOf(RespConnection connection) {
        return ClientState.of(connection).subscriptions;
    }

    /** Returns the gate that keeps most commands from a subscriber with protocol 2. */
    public static CommandGate gateOf(CommandSpec command) {
        if (ALLOWED.contains(command.name())) {
            return CommandGate.OPEN;
        }
        return (connection, args) -> takesRepliesForMessages(connection)
                ? "ERR Can't execute '" + command.name()
                        + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
                : null;
    }

    private static boolean takesRepliesForMessages(RespConnection connection) {
        return connection.protocol() == 2 && !subscriptionsOf(connection).isEmpty();
    }

    /** Returns the reply to PING for a client with protocol 2 that has subscriptions, or null. */
    private static @Nullable RespValue pong(RespConnection connection, byte[][] args) {
        if (!takesRepliesForMessages(connection) || args.length > 2) {
            return null;
        }
        return RespValue.array(RespValue.bulk("pong"), args.length == 1 ? RespValue.bulk("") : RespValue.bulk(args[1]));
    }

    private static List<Bytes> names(byte[][] args) {
        List<Bytes> names = new ArrayList<>(args.length - 1);
        for (int i = 1; i < args.length; i++) {
            names.add(Bytes.wrap(args[i]));
        }
        return names;
    }

    CommandHandler subscribe(Kind kind) {
        return (connection, args, reply) -> beginListening(kind, args, reply, (client, names) -> {
            for (Bytes name : names) {
                client.confirm(kind, name, pubsub.subscribe(client, kind, name));
            }
            reply.none();
        });
    }

    private static void beginListening(
            Kind kind, byte[][] args, Reply reply, BiConsumer<Subscriptions, List<Bytes>> subscribe) {
        ClientState client = ClientState.of(reply.connection());
        List<Bytes> names = names(args);
        client.beginListening(
                user -> ClientState.mayReceive(user, kind, names),
                reply,
                () -> subscribe.accept(client.subscriptions, names));
    }

    private CommandHandler unsubscribe(Kind kind) {
        return (connection, args, reply) -> reply.alone(() -> {
            Subscriptions client = subscriptionsOf(connection);
            connection.pauseInput();
            pubsub.unsubscribe(client, kind, args.length > 1 ? names(args) : client.names(kind), () -> {
                reply.none();
                connection.resumeInput();
            });
        });
    }

    /** Sends a message to the clients of all servers. Returns the number of receivers at this server, as a server of a Redis cluster. */
    int publish(RespConnection connection, byte[] channel, byte[] message) {
        int receivers = pubsub.publish(connection, channel, message);
        peers.publish(channel, message);
        return receivers;
    }

    /** Subscribes by a read of the shard. So only the leader accepts it, and the client waits during an election. */
    private void subscribeInShard(RespConnection connection, byte[][] args, Reply reply) {
        beginListening(Kind.SHARD_CHANNEL, args, reply, (client, names) -> {
            int[] counts = new int[names.size()];
            CompletableFuture<?> confirmed = new CompletableFuture<>();
            client.awaitConfirmations(confirmed);
            reply.holdMessages(); // They can arrive before the reply of the shard.
            Reply confirmations = new ForwardedReply(reply) {
                @Override
                public void send(RespValue value) {
                    if (value.isError()) {
                        reply.send(value);
                    } else {
                        for (int i = 0; i < counts.length; i++) {
                            client.confirm(Kind.SHARD_CHANNEL, names.get(i), counts[i]);
                        }
                        reply.none();
                    }
                    confirmed.complete(null);
                }
            };
            onLeader(args, confirmations, group -> {
                for (int i = 0; i < counts.length; i++) {
                    counts[i] = pubsub.subscribe(client, Kind.SHARD_CHANNEL, names.get(i));
                }
                if (!group.leads()) {
                    // The read was in time, but the subscriptions came too late for the change of leader.
                    group.group().loop().execute(() -> ChangeNotifier.leaveSlots(table, pubsub));
                }
                return RespValue.ok();
            });
        });
    }

    private void publishInShard(RespConnection connection, byte[][] args, Reply reply) {
        reply.inOrder(() -> {
            ShardGroup group = table.groupOf(Key.of(args[1]).hashSlot());
            if (group != null && group.view().ready()) {
                reply.integer(pubsub.publishInShard(connection, args[1], args[2]));
            } else {
                onLeader(
                        new byte[][] {args[0], args[1]},
                        reply,
                        leading -> RespValue.integer(pubsub.publishInShard(null, args[1], args[2])));
            }
        });
    }

    /**
     * Sends the messages of a transaction if it was executed, and replies with the results of all commands.
     *
     * @param result of the commands on keys
     */
    void reply(List<Transaction.Message> messages, Reply reply, RespValue result) {
        if (!(result instanceof RespValue.Array replies)) {
            reply.send(result); // A watched key has changed, or the transaction failed.
            return;
        }
        List<RespValue> all = new ArrayList<>(replies.items());
        for (Transaction.Message message : messages) {
            byte[] channel = message.args()[1];
            byte[] text = message.args()[2];
            int receivers = message.isInShard()
                    ? pubsub.publishInShard(reply.connection(), channel, text)
                    : publish(reply.connection(), channel, text);
            all.add(message.place(), RespValue.integer(receivers));
        }
        reply.send(RespValue.array(all));
    }

    private interface OnLeader {
        RespValue run(ShardGroup group);
    }

    /** Runs {@code work} on the loop of the shard if this server leads it, or replies where the leader is. */
    private void onLeader(byte[][] channels, Reply reply, OnLeader work) {
        try {
            Key[] keys = new Key[channels.length - 1];
            for (int i = 0; i < keys.length; i++) {
                keys[i] = limits.key(channels[i + 1]);
                if (keys[i].hashSlot() != keys[0].hashSlot()) {
                    throw new CommandException("CROSSSLOT Keys in request don't hash to the same slot");
                }
            }
            ShardRead read = view -> {
                ShardGroup group = table.groupOf(keys[0].hashSlot());
                return group == null ? table.redirect(keys[0].hashSlot()) : work.run(group);
            };
            new Delivery(ClientState.orderOf(reply.connection()), table, ShardTask.read(keys, read), reply)
                    .submitAlone();
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }
}
