package io.raftkv.kvserver.service;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.metrics.ProcessFacts;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.RedisNames;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** The small commands on the server itself. Threads: the loop of the connection. */
final class ServerCommands {

    private final ShardTable table;

    ServerCommands(ShardTable table) {
        this.table = table;
    }

    /** Adds the commands that only cluster clients have in this form. */
    void registerForCluster(CommandTable rows) {
        Handlers.add(rows, "routing", this::routing);
        Handlers.add(rows, "dbsize", this::dbsize);
        for (String name : List.of("move", "swapdb")) {
            String refusal = "ERR " + name.toUpperCase(Locale.ROOT) + " is not allowed in cluster mode";
            Handlers.add(rows, name, (connection, args, reply) -> reply.error(refusal));
        }
        Handlers.add(rows, "readonly", (connection, args, reply) -> reply.ok());
        Handlers.add(rows, "readwrite", (connection, args, reply) -> reply.ok());
    }

    /** Adds the commands of both ports. */
    void register(CommandTable rows) {
        rows.explain(
                RedisNames.all(),
                "it is a command of Redis that RaftKV " + ProcessFacts.version()
                        + " does not support; docs/commands.md lists the supported commands");
        rows.explain(List.of("debug"), "it can stop or damage a server");
        rows.explain(
                List.of("save", "bgsave", "bgrewriteaof", "lastsave"),
                "it is not needed, because a write is on the disks of a majority before its reply; 'raftkv backup' copies the"
                        + " data");
        rows.explain(
                List.of("psync", "sync", "replconf"),
                "other programs cannot replicate the data; 'raftkv export' writes an RDB file");
        rows.explain(List.of("shutdown"), "stop the process of the server instead");
        Handlers.add(
                rows, "rkv.version", (connection, args, reply) -> reply.send(RespValue.bulk(ProcessFacts.version())));
        Handlers.add(rows, "wait", this::await);
        Handlers.add(rows, "time", (connection, args, reply) -> reply.send(time()));
    }

    private void dbsize(RespConnection connection, byte[][] args, Reply reply) {
        ClientState.orderOf(connection).barrier(reply::nil, done -> {
            reply.integer(table.led().stream()
                    .mapToLong(group -> group.engine().size(0))
                    .sum());
            done.run();
        });
    }

    /** Waits only for the earlier writes of this connection: a write has a reply when it is durable on a majority. */
    private void await(RespConnection connection, byte[][] args, Reply reply) {
        try {
            Decimal.parse(args[1]);
            if (!Decimal.isInteger(args[2])) {
                throw new CommandException("ERR timeout is not an integer or out of range");
            } else if (args[2][0] == '-') {
                throw new CommandException("ERR timeout is negative");
            }
        } catch (CommandException e) {
            reply.send(e.reply());
            return;
        }
        ClientState.orderOf(connection).barrier(reply::nil, done -> {
            int others = Integer.MAX_VALUE;
            for (ShardGroup group : table.groups()) {
                others = Math.min(
                        others, group.group().status().configuration().voters().size() / 2);
            }
            reply.integer(others == Integer.MAX_VALUE ? 0 : others);
            done.run();
        });
    }

    private static RespValue time() {
        Instant now = Clock.systemUTC().instant();
        return RespValue.array(
                RespValue.bulk(Long.toString(now.getEpochSecond())),
                RespValue.bulk(Integer.toString(now.getNano() / 1_000)));
    }

    /**
     * Executes ROUTING, which returns the shard map and the leaders in the format of a coordinator, marked as stale. So clients can
     * use any KV server to find the shards.
     */
    private void routing(RespConnection connection, byte[][] args, Reply reply) {
        ShardMap map = table.state().map();
        if (map.shards() == 0) {
            reply.error("NOTREADY this server has not received the shard map yet; ask a coordinator");
            return;
        }
        // Null instead of a guess, so that clients choose a server at random.
        List<RespValue> leaders = table.topology().shards().stream()
                .map(shard -> shard.leader() == null || shard.service() != Topology.Service.SERVED
                        ? RespValue.nil()
                        : RespValue.bulk(shard.leader().address().toString()))
                .toList();
        reply.send(ShardRouting.reply(true, map, RespValue.array(leaders)));
    }
}
