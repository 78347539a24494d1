package io.raftkv.kvserver.service;

import io.raftkv.admin.BuildInfo;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.protocol.RedisNames;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.resp.CommandHandler;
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
        Handlers.add(rows, "rkv.mark", (connection, args, reply) -> {
            ClientState.of(connection).readsMarks = true;
            reply.ok();
        });

        for (String name : List.of("move", "swapdb")) {
            String refusal = "ERR " + name.toUpperCase(Locale.ROOT) + " is not allowed in cluster mode";
            Handlers.add(rows, name, (connection, args, reply) -> reply.error(refusal));
        }
        Handlers.add(rows, "asking", (connection, args, reply) -> reply.ok()); // No server replies ASK.
        Handlers.add(rows, "readonly", readsAtFollowers(true));
        Handlers.add(rows, "readwrite", readsAtFollowers(false));
    }

    private static CommandHandler readsAtFollowers(boolean isOn) {
        return (connection, args, reply) -> {
            ClientState.of(connection).readsAtFollowers = isOn;
            reply.ok();
        };
    }

    /** Lets the errors say why commands of Redis are missing. All other commands must be in the table. */
    static void explainMissing(CommandTable rows) {
        String page = "; docs/use/compatibility.md lists the differences from Redis";
        String absent = "it is a command of Redis that RaftKV " + BuildInfo.OWN.version() + " does not support" + page;
        rows.explain(RedisNames.all(), absent);
        rows.explain(RedisNames.MODULES, absent);
        rows.explainSubcommands(RedisNames.SUBCOMMANDS, absent);
        rows.explainSubcommands(
                RedisNames.SUBCOMMANDS.stream()
                        .filter(name -> name.startsWith("cluster|"))
                        .toList(),
                "the coordinator places the shards; use raftkv ctl" + page);
        rows.explain(List.of("debug"), "it can stop or damage a server" + page);
        rows.explain(
                List.of("bgrewriteaof"),
                "it is not needed, because a write is on the disks of a majority before its reply; 'raftkv backup' copies the data"
                        + page);
        rows.explain(
                List.of("psync"),
                "other programs cannot replicate the data; 'raftkv export' and 'redis-cli --rdb' write an RDB file"
                        + page);
    }

    /** Adds the commands of both ports. */
    void register(CommandTable rows) {
        Handlers.add(
                rows, "rkv.version", (connection, args, reply) -> reply.send(RespValue.bulk(BuildInfo.OWN.version())));

        Handlers.add(rows, "time", (connection, args, reply) -> reply.send(time()));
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
        reply.send(ShardRouting.reply(
                true, map, RespValue.array(leaders), table.state().level()));
    }
}
