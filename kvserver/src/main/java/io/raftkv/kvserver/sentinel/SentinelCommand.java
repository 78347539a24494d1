package io.raftkv.kvserver.sentinel;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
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
            Describes the other servers with this kind of port.
        REPLICAS <name>
            Describes the followers that have the setting sentinel-port.
        CKQUORUM <name>
            Returns OK if this server reaches the leaders of all databases.
        MYID
            Returns the id of this server.""";

    private final Sentinel sentinel;

    private final boolean isAtSentinelPort;

    public SentinelCommand(Sentinel sentinel, boolean isAtSentinelPort) {
        this.sentinel = sentinel;
        this.isAtSentinelPort = isAtSentinelPort;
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
                                : RespValue.array(master(view, sentinel.name(), view.isCutOff()));
                    case "master" -> view -> master(view, name, false);
                    case "get-master-addr-by-name" -> SentinelCommand::address;
                    case "replicas", "slaves" ->
                        view -> RespValue.array(view.replicas().stream()
                                .map(server -> replica(view, server))
                                .toList());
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

    /** Returns the other Sentinels, each with the address of the same kind of port as this one. */
    private Stream<Roster.Server> others(Sentinel.View view) {
        Stream<Roster.Server> others = view.roster().servers().stream().filter(server -> server.id() != view.self());
        return isAtSentinelPort
                ? others.filter(server -> server.sentinelPort() != 0).map(Roster.Server::atSentinelPort)
                : others;
    }

    /**
     * @param isDoubted whether to mark the master as down. redis-py uses MASTERS, and then asks the next Sentinel. node-redis uses MASTER, and
     *     would keep asking this one
     */
    private RespValue master(Sentinel.View view, String name, boolean isDoubted) {
        Roster.Server master = view.master();
        if (master == null) {
            return RespValue.error(
                    "NOQUORUM this server reaches no leader of the databases, and knows no other server");
        }
        return fields(view, isDoubted ? master.withUp(false) : master, name, "master")
                .add("info-refresh", Long.toString(view.silentMs()))
                .add("role-reported", "master")
                .add("role-reported-time", "0")
                .add("config-epoch", Long.toString(view.roster().epoch()))
                .add("num-slaves", Integer.toString(view.replicas().size()))
                .add("num-other-sentinels", Long.toString(others(view).count()))
                .add("quorum", Integer.toString(view.quorum()))
                .add("failover-timeout", "180000")
                .add("parallel-syncs", "1")
                .toReply();
    }

    /** Its reads are linearizable, so it has no lag that an offset could show. */
    private static RespValue replica(Sentinel.View view, Roster.Server server) {
        HostPort master = Objects.requireNonNull(view.master()).address();
        return fields(view, server, server.address().toString(), "slave")
                .add("info-refresh", Long.toString(view.silentMs()))
                .add("role-reported", "slave")
                .add("role-reported-time", "0")
                .add("master-link-down-time", "0")
                .add("master-link-status", server.isUp() ? "ok" : "err")
                .add("master-host", master.host())
                .add("master-port", Integer.toString(master.port()))
                .add("slave-priority", "100")
                .add("slave-repl-offset", "0")
                .add("replica-announced", "1")
                .toReply();
    }

    private static RespValue other(Sentinel.View view, Roster.Server server) {
        return fields(view, server, Topology.nodeIdOf(server.id()), "sentinel").toReply();
    }

    private static Fields fields(Sentinel.View view, Roster.Server server, String name, String role) {
        String silentMs = Long.toString(view.silentMs());
        return new Fields()
                .add("name", name)
                .add("ip", server.address().host())
                .add("port", Integer.toString(server.address().port()))
                .add("runid", Topology.nodeIdOf(server.id()))
                .add("flags", server.isUp() ? role : role + ",s_down,disconnected")
                .add("link-pending-commands", "0")
                .add("link-refcount", "1")
                .add("last-ping-sent", "0")
                .add("last-ok-ping-reply", silentMs)
                .add("last-ping-reply", silentMs)
                .add("down-after-milliseconds", Integer.toString(RosterKeeper.DOWN_TICKS * Sentinel.TICK_MS));
    }
}
