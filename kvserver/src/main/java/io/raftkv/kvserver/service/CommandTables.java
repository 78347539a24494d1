package io.raftkv.kvserver.service;

import io.raftkv.access.UserGate;
import io.raftkv.kvserver.across.SharedDatabase;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.RightsEncoder;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.feed.FeedCommands;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.route.AllShards;
import io.raftkv.kvserver.route.ClientMessages;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.ClusterPortRoute;
import io.raftkv.kvserver.route.ClusterRoute;
import io.raftkv.kvserver.route.ForeignWrites;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.kvserver.route.LocalLeader;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.PlainRoute;
import io.raftkv.kvserver.route.PubSubCommands;
import io.raftkv.kvserver.route.Route;
import io.raftkv.kvserver.tools.ToolCommands;
import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.protocol.KvCommands;
import io.raftkv.protocol.RedisNames;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Builds the commands of all ports. They share all state, and differ in the {@link Route} to the data.
 *
 * <p>Threads: built by one thread before the server starts, then used by any.
 */
final class CommandTables {
    private static final String NO_CLUSTER = "ERR This instance has cluster support disabled";

    /** The commands of one port. */
    record OfPort(CommandTable commands, TransactionCommands transactions) {}

    final OfPort cluster;
    final OfPort plain;
    final OfPort sentinel;
    final PlainRoute plainRoute;

    private final LocalShards shards;
    private final ClientMessages messages;
    private final ToolCommands tools;
    private final CommandStatistics statistics;
    private final LocalLeader leader;
    private final FeedCommands feed;
    private final WritesCommand writes;

    CommandTables(
            LocalShards shards,
            ClientMessages messages,
            ToolCommands tools,
            CommandStatistics statistics,
            MonitoredCommands monitored,
            UserGate gate,
            SharedDatabase shared) {
        this.shards = shards;
        this.messages = messages;
        this.tools = tools;
        this.statistics = statistics;
        leader = new LocalLeader(shards, statistics);
        feed = new FeedCommands(shards, leader);
        writes = new WritesCommand(shards, leader);
        plainRoute = new PlainRoute(shards, leader, messages.plain(), shared);
        CommandTable ofSentinel = new CommandTable();
        tools.registerForSentinel(ofSentinel);
        plain = common(plainRoute, false);
        cluster = common(
                new ClusterPortRoute(new ClusterRoute(shards, statistics, messages, plainRoute), plainRoute), true);
        DatabaseSelection databases =
                new DatabaseSelection(plainRoute, plain.commands, monitored, shared, shards.levels);
        addPlain(plain.commands, databases);
        addCluster(cluster.commands, databases);
        ServerCommands.explainMissing(cluster.commands);
        ServerCommands.explainMissing(plain.commands);
        ofSentinel.explain(
                RedisNames.all(),
                "this is the Sentinel port; SENTINEL GET-MASTER-ADDR-BY-NAME names the port for data");
        sentinel = new OfPort(ofSentinel, plain.transactions); // Without MULTI, it queues nothing.
        for (OfPort port : List.of(cluster, plain, sentinel)) {
            for (String name : List.of("quit", "reset")) {
                port.commands.wrap(name, leave -> MessageGate.beforeLeaving(messages, leave));
            }
            port.commands.describe(KvCommands::withHints);
            statistics.observe(port.commands);
            port.commands.guard(spec -> {
                CommandGate own = shards.disabled.before(gate.of(spec)).before(PubSubCommands.gateOf(spec));
                return spec.name().equals(ReplayGate.COMMAND) ? own.before(new ReplayGate(port.commands)) : own;
            });
        }
    }

    /** Lets the errors for the commands of another port name that port. Commands that a port has are not affected. */
    void explainWrongPorts(String advice) {
        List<String> names =
                new ArrayList<>(List.of("rkv.status", "rkv.config", "rkv.across", "rkv.share", "rkv.mark"));
        CoordinatorCommands.all().forEach(row -> names.add(row.name()));
        cluster.commands.explain(names, "this is the cluster port of a KV server; " + advice);
        plain.commands.explain(names, "this is the plain port; " + advice);
        sentinel.commands.explain(names, "this is the Sentinel port; " + advice);
    }

    private static CommandHandler on(Route route, Command command) {
        return Handlers.checked(
                (connection, args, reply) -> route.execute(ClientState.of(connection), command, args, reply));
    }

    private OfPort common(Route route, boolean isCluster) {
        CommandTable rows = new CommandTable();
        DataCommands.all().stream()
                .filter(command -> !command.isKeyless())
                .forEach(command -> Handlers.add(rows, command.spec(), on(route, command)));
        addScripts(rows, route);
        addStoring(rows, route);
        AllShards all = new AllShards(shards, leader, !isCluster);
        Handlers.add(rows, "script", new ScriptCommand(shards.table, all));
        Handlers.add(rows, "function", new FunctionCommand(shards.table, all));
        new ServerCommands(shards.table).register(rows);
        new DurabilityCommands(shards).register(rows);
        feed.register(rows);
        Handlers.add(rows, "rkv.writes", Handlers.checked(writes::execute));
        tools.register(rows, isCluster, on(route, DataCommands.get("memory")));
        messages.commands().register(rows);
        TransactionCommands transactions = new TransactionCommands(rows, route, shards, statistics);
        transactions.register();
        return new OfPort(rows, transactions);
    }

    /** Adds the commands that execute scripts, with the rights of their users. */
    private void addScripts(CommandTable rows, Route route) {
        CommandHandler restricted = on(route, RightsEncoder.command());
        for (Command script : RightsEncoder.scripts()) {
            CommandHandler unrestricted = on(route, script);
            rows.register(script.spec(), (connection, args, reply) -> {
                byte[][] logged = RightsEncoder.addTo(
                        args, ClientState.userOf(connection), shards.disabled.commands(), shards.levels.level());
                ClientState client = ClientState.of(connection);
                Reply result = client.cacheWithoutNotes(shards.levels.level()) == null
                        ? reply
                        : client.uncached(script, args, reply);
                (logged == args ? unrestricted : restricted)
                        .command(connection, logged, client.replyTo(script, result));
            });
        }
    }

    /**
     * Adds the commands with an optional destination. Without a destination, such a command only reads. Then it needs no log entry, and may take
     * any number of steps.
     */
    private static void addStoring(CommandTable rows, Route route) {
        for (String name : List.of("sort", "georadius", "georadiusbymember")) {
            CommandHandler write = on(route, DataCommands.get(name));
            CommandHandler read = on(route, DataCommands.get(name + "_ro"));
            CommandSpec spec = KvCommands.get(name);
            rows.register(
                    spec,
                    (connection, args, reply) ->
                            (spec.keys(args).length == 1 ? read : write).command(connection, args, reply));
        }
    }

    private void addCluster(CommandTable rows, DatabaseSelection databases) {
        ScanCommands scans = new ScanCommands(shards);
        addOnAllKeys(rows, "scan", scans::scan);
        addOnAllKeys(rows, "keys", scans::keys);
        addOnAllKeys(rows, "dbsize", scans::count);
        Handlers.add(rows, "rkv.scan", scans::clusterScan);
        Handlers.add(rows, "clusterscan", Handlers.checked(new ClusterScanCommand(shards.table)));
        addOnAllKeys(rows, "randomkey", new RandomKeyCommand(shards));
        FlushCommand flush = new FlushCommand(new AllShards(shards, leader, false));
        Handlers.add(rows, "flushall", flush);
        addOnAllKeys(rows, "flushdb", flush);
        Handlers.add(rows, "rkv.forward", new ForwardCommand(shards, leader, messages.notifier()));
        Handlers.add(rows, "rkv.plain", Handlers.checked(databases::once));
        Handlers.add(rows, "rkv.across", Handlers.checked(databases::across));
        Handlers.add(rows, "rkv.share", Handlers.checked(databases::share));
        SessionCommands.register(rows, shards, new ForeignWrites(shards.table, plainRoute));
        new ServerCommands(shards.table).registerForCluster(rows);
        messages.plain().registerForPeers(rows);
    }

    /** Adds a command on all keys. After RKV.ACROSS, it works as in a shared database. */
    private void addOnAllKeys(CommandTable rows, String name, CommandHandler ofCluster) {
        CommandHandler across = on(plainRoute, Objects.requireNonNull(plainRoute.find(name)));
        Handlers.add(
                rows,
                name,
                (connection, args, reply) ->
                        (ClientState.of(connection).spansSlots ? across : ofCluster).command(connection, args, reply));
    }

    private void addPlain(CommandTable rows, DatabaseSelection databases) {
        for (String name : List.of("dbsize", "keys", "scan", "randomkey", "flushdb", "swapdb", "move")) {
            Handlers.add(rows, name, on(plainRoute, Objects.requireNonNull(plainRoute.find(name))));
        }
        Handlers.add(rows, "select", Handlers.checked(databases::select));
        Handlers.add(rows, "flushall", Handlers.checked(databases::flushAll));
        CommandHandler noCluster = (connection, args, reply) -> reply.error(NO_CLUSTER);
        Handlers.add(rows, "asking", noCluster);
        Handlers.add(rows, "clusterscan", noCluster);
        Handlers.add(rows, "readonly", noCluster);
        Handlers.add(rows, "readwrite", noCluster);
        CommandSpec row = KvCommands.get("cluster");
        rows.register(CommandSpec.keyless(row.name(), row.arity(), row.group(), row.summary()), noCluster);

        messages.plain().register(rows, messages.commands());
    }
}
