package io.raftkv.kvserver.route;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.pubsub.Greeting;
import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.kvserver.pubsub.PubSub;
import io.raftkv.kvserver.pubsub.Subscriptions.Kind;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Publish/subscribe for clients without cluster support. They reach, see and count the subscribers at all servers. Servers that do not reply
 * are not counted.
 *
 * <p>Threads: the loops of the connections.
 */
public final class PlainPubSub {
    private static final byte[] INFO = "RKV.PUBSUB".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] PATTERNS = "PATTERNS".getBytes(StandardCharsets.US_ASCII);

    private final PubSub pubsub;
    private final PeerMessages peers;
    private final PubSubInfo info;

    PlainPubSub(PubSub pubsub, PeerMessages peers) {
        this.pubsub = pubsub;
        this.peers = peers;
        this.info = new PubSubInfo(pubsub, true);
    }

    /** Replaces the commands that are different in a cluster. */
    public void register(CommandTable rows, PubSubCommands commands) {
        Handlers.add(rows, "ssubscribe", commands.subscribe(Kind.SHARD_CHANNEL));
        Handlers.add(rows, "publish", publish(false));
        Handlers.add(rows, "spublish", publish(true));
        rows.register(new SubcommandTable(KvCommands.get("pubsub"))
                .on("channels", (connection, args, reply) -> ask(args, reply, PlainPubSub::union))
                .on("shardchannels", (connection, args, reply) -> ask(args, reply, PlainPubSub::union))
                .on("numsub", (connection, args, reply) -> ask(args, reply, PlainPubSub::sums))
                .on("shardnumsub", (connection, args, reply) -> ask(args, reply, PlainPubSub::sums))
                .on(
                        "numpat",
                        (connection, args, reply) -> ask(
                                new byte[][] {args[0], PATTERNS},
                                reply,
                                patterns -> RespValue.integer(
                                        union(patterns).asList().size()))));
    }

    /** Adds the commands by which other servers use the subscriptions at this server. */
    public void registerForPeers(CommandTable rows) {
        Handlers.add(
                rows,
                "rkv.publish",
                (connection, args, reply) -> reply.integer(pubsub.publish(connection, args[1], args[2])));
        Handlers.add(
                rows,
                "rkv.spublish",
                (connection, args, reply) -> reply.integer(pubsub.publishWithoutShard(connection, args[1], args[2])));
        Handlers.add(rows, "rkv.pubsub", (connection, args, reply) -> {
            if (args.length == 4 && Args.is(args[1], "EVENT")) {
                reply.integer(pubsub.publishToClusterClients(args[2], args[3]));
            } else if (args.length == 3 && Args.is(args[1], Greeting.WORD)) {
                peers.greeted(new String(args[2], StandardCharsets.UTF_8))
                        .thenAccept(isReached -> reply.integer(isReached ? 1 : 0));
            } else {
                info.command(connection, args, reply);
            }
        });
    }

    /** The message follows the effects of all earlier commands, but does not wait for their replies. */
    private CommandHandler publish(boolean isSharded) {
        return (connection, args, reply) -> ClientState.of(connection).order.barrier(reply::nil, done -> {
            publish(connection, isSharded, args[1], args[2]).thenAccept(reply::integer);
            done.run();
        });
    }

    /** Sends a message to the clients of all servers. Returns the number of receivers. */
    private CompletableFuture<Long> publish(
            RespConnection connection, boolean isSharded, byte[] channel, byte[] message) {
        int here = isSharded
                ? pubsub.publishWithoutShard(connection, channel, message)
                : pubsub.publish(connection, channel, message);
        return peers.publish(isSharded, channel, message).thenApply(elsewhere -> here + elsewhere);
    }

    /**
     * Sends the messages of a transaction if it was executed, and replies with the results of all commands.
     *
     * @param result of the commands on keys
     * @param whenSent called after the reply
     */
    void reply(List<Transaction.Message> messages, Reply reply, RespValue result, Runnable whenSent) {
        if (messages.isEmpty() || !(result instanceof RespValue.Array replies)) {
            reply.send(result); // Perhaps a watched key has changed, or the transaction failed.
            whenSent.run();
            return;
        }
        List<CompletableFuture<Long>> receivers = messages.stream()
                .map(message -> publish(reply.connection(), message.isInShard(), message.args()[1], message.args()[2]))
                .toList();
        CompletableFuture.allOf(receivers.toArray(CompletableFuture[]::new)).thenRun(() -> {
            List<RespValue> all = new ArrayList<>(replies.items());
            for (int i = 0; i < messages.size(); i++) {
                all.add(
                        messages.get(i).place(),
                        RespValue.integer(receivers.get(i).join()));
            }
            reply.send(RespValue.array(all));
            whenSent.run();
        });
    }

    /** Replies with what {@code merge} makes of the results of all servers. */
    private void ask(byte[][] args, Reply reply, Function<List<RespValue>, RespValue> merge) {
        RespValue own = info.result(args);
        if (own.isError()) {
            reply.send(own);
            return;
        }
        byte[][] question = args.clone();
        question[0] = INFO;
        peers.ask(question).thenAccept(others -> {
            List<RespValue> all = new ArrayList<>(others);
            all.add(0, own);
            send(merge.apply(all), reply);
        });
    }

    private static void send(RespValue result, Reply reply) {
        if (reply.reserve(result.heapBytes(), () -> send(result, reply))) {
            reply.send(result);
        }
    }

    private static RespValue union(List<RespValue> lists) {
        Set<RespValue> all = new LinkedHashSet<>();
        lists.forEach(list -> all.addAll(list.asList()));
        return RespValue.array(List.copyOf(all));
    }

    /** Adds up the numbers behind each channel. */
    private static RespValue sums(List<RespValue> lists) {
        List<RespValue> sums = new ArrayList<>(lists.get(0).asList());
        for (int i = 1; i < sums.size(); i += 2) {
            int place = i;
            sums.set(
                    i,
                    RespValue.integer(lists.stream()
                            .mapToLong(list -> list.asList().get(place).asLong())
                            .sum()));
        }
        return RespValue.array(sums);
    }
}
