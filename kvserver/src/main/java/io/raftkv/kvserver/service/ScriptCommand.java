package io.raftkv.kvserver.service;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.across.ScriptSearch;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.route.AllShards;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.PlainClient;
import io.raftkv.kvserver.route.Port;
import io.raftkv.kvserver.script.Script;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * Executes SCRIPT. The scripts are stored in all shards, so that EVALSHA finds them wherever its keys are.
 *
 * <p>Threads: the loop of the connection.
 */
final class ScriptCommand implements CommandHandler {
    static final RespValue NOT_BUSY = RespValue.error("NOTBUSY No scripts in execution right now.");

    private static final String NO_SCRIPT = "NOSCRIPT No matching script.";

    private final ShardTable table;
    private final AllShards shards;

    ScriptCommand(ShardTable table, AllShards shards) {
        this.table = table;
        this.shards = shards;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        String name = CommandSpec.lowerCase(args[1]);
        ClientState client = ClientState.of(connection);
        PlainClient plain = client.port == Port.PLAIN ? client.plain : null;
        if (plain != null
                && (name.equals("exists") || name.equals("show"))
                && Feature.SCRIPT_SEARCH.isIn(table.state().level())) {
            client.order.barrier(
                    reply::nil, done -> findAnywhere(plain.scripts(client.database, reply), args, reply, done));
            return;
        }
        switch (name) {
            case "load" -> shards.execute(connection, args, reply);
            case "flush" -> {
                if (args.length == 3 && !List.of("async", "sync").contains(CommandSpec.lowerCase(args[2]))) {
                    reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
                } else {
                    shards.execute(connection, new byte[][] {args[0], args[1]}, reply);
                }
            }
            case "exists" -> exists(connection, args, reply);
            case "show" ->
                ClientState.orderOf(connection)
                        .barrier(
                                reply::nil,
                                done -> show(
                                        new ArrayList<>(table.withScripts()),
                                        CommandSpec.lowerCase(args[2]),
                                        reply,
                                        done));
            case "kill" -> reply.send(NOT_BUSY); // A script ends at its limit of steps.
            default -> reply.error("ERR SCRIPT DEBUG is not supported; test scripts with a Redis server");
        }
    }

    /** Executes EXISTS or SHOW for a client whose EVALSHA finds the scripts of all shards. */
    private static void findAnywhere(ScriptSearch search, byte[][] args, Reply reply, Runnable done) {
        List<String> digests = digestsIn(args);
        search.find(digests, texts -> {
            if (CommandSpec.lowerCase(args[1]).equals("exists")) {
                reply.send(RespValue.array(digests.stream()
                        .map(digest -> RespValue.integer(texts.containsKey(digest) ? 1 : 0))
                        .toList()));
            } else if (texts.isEmpty()) {
                reply.error(NO_SCRIPT);
            } else {
                reply.bulk(texts.get(digests.get(0)));
            }
            done.run();
        });
    }

    private static List<String> digestsIn(byte[][] args) {
        return Arrays.stream(args).skip(2).map(CommandSpec::lowerCase).toList();
    }

    /**
     * A script exists if each replica of this server has it. Some replicas may be behind their leaders. Then clients load the script again, which
     * changes nothing.
     */
    private void exists(RespConnection connection, byte[][] args, Reply reply) {
        EventLoop loop = connection.eventLoop();
        List<String> digests = digestsIn(args);
        ClientState.orderOf(connection).barrier(reply::nil, done -> {
            List<ShardGroup> replicas = new ArrayList<>(replicasOf(ClientState.of(connection).port));
            List<RespValue> found =
                    new ArrayList<>(Collections.nCopies(digests.size(), RespValue.integer(replicas.isEmpty() ? 0 : 1)));
            search(replicas, digests, found, loop, () -> {
                reply.send(RespValue.array(found));
                done.run();
            });
        });
    }

    /** Returns the replicas of the shards that execute the scripts of a port, or else all. */
    private List<ShardGroup> replicasOf(Port port) {
        List<ShardGroup> all = table.withScripts();
        List<ShardGroup> withDatabases = all.stream()
                .filter(group -> table.servesPlainClients(group.shard()))
                .toList();
        return port == Port.PLAIN && !withDatabases.isEmpty() ? withDatabases : all;
    }

    /** Searches one shard after the other. */
    private static void search(
            List<ShardGroup> shards, List<String> digests, List<RespValue> found, EventLoop loop, Runnable end) {
        if (shards.isEmpty()) {
            end.run();
            return;
        }
        shards.remove(shards.size() - 1).readScripts(scripts -> {
            for (int i = 0; i < digests.size(); i++) {
                if (scripts.find(digests.get(i)) == null) {
                    found.set(i, RespValue.integer(0));
                }
            }
            loop.execute(() -> search(shards, digests, found, loop, end));
        });
    }

    /** Looks in one replica after the other, because EVAL stores a script only in the shard of its keys. */
    private static void show(List<ShardGroup> shards, String digest, Reply reply, Runnable done) {
        if (shards.isEmpty()) {
            reply.error(NO_SCRIPT);
            done.run();
            return;
        }
        shards.remove(shards.size() - 1).readScripts(scripts -> {
            Script script = scripts.find(digest);
            reply.connection().eventLoop().execute(() -> {
                if (script == null) {
                    show(shards, digest, reply, done);
                } else {
                    reply.bulk(script.text());
                    done.run();
                }
            });
        });
    }
}
