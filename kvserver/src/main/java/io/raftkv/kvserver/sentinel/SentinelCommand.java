package io.raftkv.kvserver.sentinel;

import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Executes SENTINEL, for applications that ask a Redis Sentinel for the address of the master.
 *
 * <p>Threads: any.
 */
public final class SentinelCommand implements CommandHandler {
    private static final Set<String> WITHOUT_NAME = Set.of("help", "masters", "myid");
    /** Clients split the announcements at spaces. */
    private static final Pattern ONE_WORD = Pattern.compile("[^\\p{Z}\\p{C}]+");

    private static final String HELP = """
        SENTINEL <subcommand> [<name of the master>]. Subcommands are:
        GET-MASTER-ADDR-BY-NAME <name>
            Returns the host and port of the server that clients should use.
        MASTER <name>, MASTERS
            Describes that server.
        SENTINELS <name>
            Describes the other servers with a plain port.
        REPLICAS <name>
            Returns an empty list.
        CKQUORUM <name>
            Returns OK if this server reaches the leaders of all databases.
        MYID
            Returns the id of this server.""";

    private final Sentinel sentinel;

    public SentinelCommand(Sentinel sentinel) {
        this.sentinel = sentinel;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        String subcommand = CommandSpec.lowerCase(args[1]);
        // Any word is correct, because there is one master.
        String name = args.length > 2 ? new String(args[2], StandardCharsets.UTF_8) : sentinel.name();
        Function<Sentinel.View, RespValue> result =
                switch (subcommand) {
                    case "masters" ->
                        view -> view.master() == null
                                ? RespValue.array()
                                : RespValue.array(master(view, sentinel.name()));
                    case "master" -> view -> master(view, name);
                    case "get-master-addr-by-name" -> SentinelCommand::address;
                    case "replicas", "slaves" -> view -> RespValue.array();
                    case "sentinels" ->
                        view -> RespValue.array(
                                others(view).map(server -> other(view, server)).toList());
                    case "ckquorum" -> SentinelCommand::quorum;
                    case "myid" -> view -> RespValue.bulk(Topology.nodeIdOf(view.self()));
                    case "help" ->
                        view -> RespValue.array(
                                HELP.lines().map(RespValue::simple).toList());
                    default -> null;
                };
        if (result == null) {
            reply.error(CommandTable.unknownSubcommand(args));
        } else if (args.length != (WITHOUT_NAME.contains(subcommand) ? 2 : 3)) {
            reply.error(CommandTable.wrongArity("sentinel|" + subcommand));
        } else if (!ONE_WORD.matcher(name).matches() && !name.equals(sentinel.name())) {
            reply.error("ERR No such master with that name");
        } else {
            if (subcommand.contains("master")) {
                sentinel.asked(name);
            }
            sentinel.view().thenApply(result).thenAccept(reply::send);
        }
    }

    private static RespValue address(Sentinel.View view) {
        Roster.Server master = view.master();
        return master == null
                ? RespValue.nullArray()
                : RespValue.array(
                        RespValue.bulk(master.address().host()),
                        RespValue.bulk(Integer.toString(master.address().port())));
    }

    private static RespValue quorum(Sentinel.View view) {
        return view.missingShard() == Sentinel.View.NONE
                ? RespValue.ok()
                : RespValue.error("NOQUORUM this server reaches no leader of shard " + view.missingShard()
                        + "; for more: raftkv ctl explain " + view.missingShard());
    }

    private static Stream<Roster.Server> others(Sentinel.View view) {
        return view.roster().servers().stream().filter(server -> server.id() != view.self());
    }

    private static RespValue master(Sentinel.View view, String name) {
        Roster.Server master = view.master();
        if (master == null) {
            return RespValue.error(
                    "NOQUORUM this server reaches no leader of the databases, and knows no other server");
        }
        return fields(view, master, name, "master")
                .add("info-refresh", Long.toString(view.silentMs()))
                .add("role-reported", "master")
                .add("role-reported-time", "0")
                .add("config-epoch", Long.toString(view.roster().epoch()))
                .add("num-slaves", "0")
                .add("num-other-sentinels", Long.toString(others(view).count()))
                .add("quorum", Integer.toString(view.quorum()))
                .add("failover-timeout", "180000")
                .add("parallel-syncs", "1")
                .toReply();
    }

    private static RespValue other(Sentinel.View view, Roster.Server server) {
        return fields(view, server, Topology.nodeIdOf(server.id()), "sentinel").toReply();
    }

    /** A server that is cut off marks no other Sentinel as down: Redisson would forget it, and ask only this one. */
    private static Fields fields(Sentinel.View view, Roster.Server server, String name, String role) {
        String silentMs = Long.toString(view.silentMs());
        return new Fields()
                .add("name", name)
                .add("ip", server.address().host())
                .add("port", Integer.toString(server.address().port()))
                .add("runid", Topology.nodeIdOf(server.id()))
                .add(
                        "flags",
                        role
                                + (!server.isUp() || view.isCutOff() && role.equals("master")
                                        ? ",s_down,disconnected"
                                        : ""))
                .add("link-pending-commands", "0")
                .add("link-refcount", "1")
                .add("last-ping-sent", "0")
                .add("last-ok-ping-reply", silentMs)
                .add("last-ping-reply", silentMs)
                .add("down-after-milliseconds", Integer.toString(RosterKeeper.DOWN_TICKS * Sentinel.TICK_MS));
    }
}
