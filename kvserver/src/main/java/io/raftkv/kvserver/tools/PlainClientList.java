package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.kvserver.route.UpgradeGate;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * Lets CLIENT LIST, KILL and UNBLOCK at the plain port cover the plain clients of all servers. Servers that do not reply in time are left out.
 *
 * <p>Threads: the loops of the connections.
 */
final class PlainClientList {
    private static final byte[] FOR_PEER = "RKV.CLIENTS".getBytes(StandardCharsets.US_ASCII);

    private final UpgradeGate levels;
    private final PeerMessages peers;
    /** The subcommands on the plain clients of this server. Filled before the server starts. */
    private final Map<String, CommandHandler> local = new TreeMap<>();

    PlainClientList(UpgradeGate levels, PeerMessages peers) {
        this.levels = levels;
        this.peers = peers;
    }

    /** Changes the subcommands of the plain port. */
    void extend(ConnectionCommands commands) {
        commands.limitTo(RespConnection::isAtSecondPort);
        extend(commands.client(), "list", PlainClientList::lines);
        extend(commands.client(), "kill", PlainClientList::sum);
        extend(commands.client(), "unblock", PlainClientList::sum);
    }

    private void extend(SubcommandTable client, String name, BiFunction<RespValue, List<RespValue>, RespValue> merge) {
        client.wrap(name, here -> {
            local.put(name, here);
            return (connection, args, reply) -> {
                if (!Feature.SHARED_CLIENT_LIST.isIn(levels.level())) {
                    here.command(connection, args, reply);
                    return;
                }
                byte[][] question = args.clone();
                question[0] = FOR_PEER;
                // The others first, because the client may close its own connection. No later command may overtake this
                // one.
                connection.pauseInput();
                peers.ask(question)
                        .thenAcceptAsync(
                                others -> {
                                    here.command(connection, args, new ForwardedReply(reply) {
                                        @Override
                                        public void send(RespValue own) {
                                            reply.send(merge.apply(own, others));
                                            connection.resumeInput();
                                        }
                                    });
                                },
                                connection.eventLoop());
            };
        });
    }

    /** Executes RKV.CLIENTS, by which another server does the same with the plain clients of this one. */
    void forPeer(RespConnection connection, byte[][] args, Reply reply) {
        CommandHandler here = local.get(CommandSpec.lowerCase(args[1]));
        if (here == null || args.length < 3 && here != local.get("list")) {
            reply.error("ERR use RKV.CLIENTS LIST, KILL or UNBLOCK, with the arguments of CLIENT");
        } else {
            here.command(connection, args, new ForwardedReply(reply) {
                @Override
                public void send(RespValue value) {
                    reply.send(
                            value.isError() ? RespValue.nil() : value); // The other server finds the same error itself.
                }
            });
        }
    }

    private static RespValue lines(RespValue own, List<RespValue> others) {
        return own.isError()
                ? own
                : new RespValue.Verbatim(
                        "txt",
                        own.asText() + others.stream().map(RespValue::asText).collect(Collectors.joining()));
    }

    /** KILL with one address replies OK or an error, the other commands a number. */
    private static RespValue sum(RespValue own, List<RespValue> others) {
        if (own instanceof RespValue.Int count) {
            return RespValue.integer(
                    count.value() + others.stream().mapToLong(RespValue::asLong).sum());
        }
        return others.contains(RespValue.ok()) ? RespValue.ok() : own;
    }
}
