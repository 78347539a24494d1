package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Executes SENTINEL for applications that ask a Redis Sentinel for the address of the master. Every server is a Sentinel that names itself. So
 * a client whose server has failed asks the next Sentinel in its list, and gets a server that works.
 *
 * <p>Threads: any.
 */
final class SentinelCommand implements CommandHandler {
    private final ShardTable table;
    private final String name;
    private final String port;

    /**
     * @param name of the master, which clients look for in a list
     * @param port for clients without cluster support
     */
    SentinelCommand(ShardTable table, String name, String port) {
        this.table = table;
        this.name = name;
        this.port = port;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        String subcommand = CommandSpec.lowerCase(args[1]);
        boolean needsName = !subcommand.equals("masters") && !subcommand.equals("myid");
        if (needsName && args.length != 3) {
            reply.error(CommandTable.wrongArity("sentinel|" + subcommand));
            return;
        }
        switch (subcommand) {
            case "masters" -> reply.send(RespValue.array(master(name)));
            // Any name is correct, because there is one master.
            case "master" -> reply.send(master(new String(args[2], StandardCharsets.UTF_8)));
            case "get-master-addr-by-name" ->
                reply.send(RespValue.array(RespValue.bulk(table.self().host()), RespValue.bulk(port)));
            case "replicas", "slaves", "sentinels" -> reply.send(RespValue.array());
            case "ckquorum" -> reply.ok();
            case "myid" -> reply.send(RespValue.bulk(Topology.nodeIdOf(table.serverId())));
            default -> reply.error(CommandTable.unknownSubcommand(args));
        }
    }

    private RespValue master(String asked) {
        List<RespValue> fields = new ArrayList<>();
        String[] texts = {
            "name", asked,
            "ip", table.self().host(),
            "port", port,
            "runid", Topology.nodeIdOf(table.serverId()),
            "flags", "master",
            "link-pending-commands", "0",
            "link-refcount", "1",
            "last-ping-sent", "0",
            "last-ok-ping-reply", "0",
            "last-ping-reply", "0",
            "down-after-milliseconds", "30000",
            "info-refresh", "0",
            "role-reported", "master",
            "role-reported-time", "0",
            "config-epoch", "0",
            "num-slaves", "0",
            "num-other-sentinels", "0",
            "quorum", "1",
            "failover-timeout", "180000",
            "parallel-syncs", "1"
        };
        for (String text : texts) {
            fields.add(RespValue.bulk(text));
        }
        return new RespValue.MapValue(fields);
    }
}
