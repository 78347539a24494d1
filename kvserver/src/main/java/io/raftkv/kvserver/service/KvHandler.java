package io.raftkv.kvserver.service;

import io.netty.channel.EventLoop;
import io.raftkv.access.AccessControl;
import io.raftkv.access.User;
import io.raftkv.access.UserGate;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.across.Recovery;
import io.raftkv.kvserver.across.SharedDatabase;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.SharedSettings;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.Monitors;
import io.raftkv.kvserver.metrics.ServerActivity;
import io.raftkv.kvserver.pubsub.ChangeNotifier;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.route.ClientCounts;
import io.raftkv.kvserver.route.ClientMessages;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.DisabledGate;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.Port;
import io.raftkv.kvserver.sentinel.Sentinel;
import io.raftkv.kvserver.tools.ClientPause;
import io.raftkv.kvserver.tools.SettingChanges;
import io.raftkv.kvserver.tools.Shutdown;
import io.raftkv.kvserver.tools.ToolCommands;
import io.raftkv.protocol.WrongPort;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.OpenConnections;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespHandler;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Receives the commands of all connections, at all ports. Each connection has a {@link ClientState}.
 *
 * <p>Threads: the loops of the connections.
 */
public final class KvHandler implements RespHandler {
    private static final byte[] READ_SETTINGS = "RKV.SETTINGS".getBytes(StandardCharsets.US_ASCII);

    private final CommandStatistics statistics = new CommandStatistics();
    private final Monitors monitors;
    private final MonitoredCommands monitored;
    private final ClientPause pause = new ClientPause(this::execute);
    private final ServerMemory memory;
    private final OrderGate gates;
    private final SkippedWrites skipped;

    private final UserGate gate;
    private final SizeGate sizes;
    private final DisabledGate disabled;
    private final ServerActivity activity;
    private final ClientMessages messages;
    private final ToolCommands tools;
    private final CommandTables tables;
    private final ShardTable table;
    private final SharedDatabase sharedDatabase;
    private final int sentinelPort;

    /**
     * @param config the settings at the start, which CONFIG returns and changes
     * @param shared stores the settings of the whole cluster
     */
    public KvHandler(LocalShards shards, ServerConfig config, AccessControl access, SharedSettings shared) {
        sizes = new SizeGate(shards.levels);
        disabled = shards.disabled;
        sentinelPort = config.operation().sentinelPort();
        gate = new UserGate(access);
        gate.transactions(connection -> ClientState.of(connection).transaction != null);
        gate.databases(connection ->
                PlainDatabases.forRights(ClientState.of(connection).nextDatabase()));
        gate.onChange(KvHandler::rightsChanged);
        memory = shards.memory;
        monitors = new Monitors(memory.messages);
        monitored = new MonitoredCommands(monitors, gate);
        skipped = new SkippedWrites(shards);
        activity = new ServerActivity(statistics, shards.memory);
        messages = new ClientMessages(shards, access.log(), statistics, monitors);
        gates = new OrderGate(new MessageGate(
                messages, new MemoryGate(memory, () -> shards.table.groups().size(), this::tableOf, this::executeNow)));
        tools = new ToolCommands(shards, config, shared, statistics, activity, monitors, pause, messages, gate);
        table = shards.table;
        sharedDatabase = new SharedDatabase(
                table,
                config.operation().sharedDatabase(),
                values -> shared.store(values)
                        .thenCompose(stored -> messages.peers().ask(READ_SETTINGS)));
        tables = new CommandTables(shards, messages, tools, statistics, monitored, gate, sharedDatabase);
        tables.explainWrongPorts(WrongPort.advice(config));
    }

    /** Closes a connection that waits for something to which its user has no right any more. Redis does so for messages. */
    private static void rightsChanged(RespConnection connection) {
        ClientState client = ClientState.of(connection);
        User user = ClientState.userOf(connection);
        if (user != null && !client.mayContinue(user)) {
            connection.close();
        } else if (user != null) {
            TransactionCommands.recheck(client, user);
        }
    }

    /** Sets the source of RKV.METRICS. It may block for a moment. */
    public void setMetrics(Supplier<byte[]> text) {
        tools.setMetrics(text);
    }

    /** Returns the statistics of the commands of both ports. */
    public CommandStatistics statistics() {
        return statistics;
    }

    /** Returns the open connections of both ports. */
    public OpenConnections connections() {
        return activity.connections();
    }

    public ClientCounts clientCounts() {
        return messages.counts();
    }

    /** Returns what this server knows about the master of the plain port. */
    public Sentinel sentinel() {
        return tools.sentinel();
    }

    public Shutdown shutdown() {
        return tools.shutdown();
    }

    /** Returns the settings of this server within its cluster. */
    public SettingChanges settings() {
        return tools.settings();
    }

    /** Returns the source of keyspace events. */
    public ChangeNotifier notifier() {
        return messages.notifier();
    }

    /** Lets the shards of this server end the transactions of servers that have failed. Ends with the loop. */
    public void startRecovery(EventLoop loop) {
        Recovery.start(table, loop, tables.plainRoute.keysOf(loop), sharedDatabase);
    }

    /** Sets the loop for connections to other servers, which a server without clients needs too. */
    public void usePeerLoop(EventLoop loop) {
        messages.peers().use(loop);
    }

    @Override
    public void opened(OpenConnections connections) {
        activity.opened(connections);
        gate.opened(connections);
        tools.opened();
    }

    @Override
    public void everySecond() {
        activity.everySecond();
    }

    @Override
    public void connected(RespConnection connection) {
        activity.connected();
        Port port = portAt(connection);
        ClientState client = new ClientState(
                port,
                messages.connected(connection, port),
                statistics.of(connection.eventLoop()),
                memory.transactions,
                messages.counts());
        connection.attach(client);
        client.countConnected(true);
        gate.connected(connection);
        if (port == Port.PLAIN) {
            client.database = PlainDatabases.inEngine(0);
            tables.plainRoute.open(connection);
        }
    }

    private Port portAt(RespConnection connection) {
        if (!connection.isAtSecondPort()) {
            return Port.CLUSTER;
        }
        return sentinelPort != 0 && connection.localPort() == sentinelPort ? Port.SENTINEL : Port.PLAIN;
    }

    private CommandTables.OfPort portOf(RespConnection connection) {
        return switch (ClientState.of(connection).port) {
            case CLUSTER -> tables.cluster;
            case PLAIN -> tables.plain;
            case SENTINEL -> tables.sentinel;
        };
    }

    private CommandTable tableOf(RespConnection connection) {
        return portOf(connection).commands();
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        if (!pause.isActive() || !pause.hold(toPause(connection, args), connection, args, reply)) {
            execute(connection, args, reply);
        }
    }

    /** Returns the command that decides whether a pause concerns a request. */
    private @Nullable CommandSpec toPause(RespConnection connection, byte[][] args) {
        CommandSpec command = tableOf(connection).find(args[0]);
        return command != null && command.name().equals("rkv.plain") && args.length > 2
                ? tables.plain.commands().find(args[2])
                : command;
    }

    @Override
    public void tooLarge(RespConnection connection, byte[][] head, String error, Reply reply) {
        TransactionCommands.refuse(tableOf(connection), head, error + Limits.SETTING, reply);
    }

    @Override
    public void noMemory(RespConnection connection, byte[][] head, String reason, Reply reply) {
        skipped.reply(tableOf(connection), head, reason, reply);
    }

    private void execute(RespConnection connection, byte[][] args, Reply reply) {
        gates.command(connection, args, reply);
    }

    private void executeNow(RespConnection connection, byte[][] args, Reply reply) {
        CommandTables.OfPort port = portOf(connection);
        ClientState client = ClientState.of(connection);
        String excess = sizes.refusal(args);
        String unknown = disabled.refusal(connection, args); // Before the check of its arguments.
        if (unknown == null && excess == null) {
            monitored.received(connection, port.commands(), args);
        }
        if (client.plain != null) {
            client.plain.received();
        }
        if (client.receivesMessages() && ClientMessages.mayCause(port.commands().find(args[0]))) {
            reply.holdMessages();
        }
        if (unknown != null) {
            TransactionCommands.refuse(port.commands(), new byte[0][], unknown, reply);
        } else if (excess != null) {
            TransactionCommands.refuse(port.commands(), args, excess, reply);
        } else if (!port.transactions().queue(connection, args, reply)) {
            port.commands().command(connection, args, reply);
        }
        ClientMessages.executed(client, args);
    }

    /**
     * As Redis, ends a client that waits for keys or for the end of a pause. Otherwise the next element would be sent to a client that is gone.
     */
    @Override
    public void inputEnded(RespConnection connection) {
        if (pause.holds(connection)) {
            connection.close();
        } else {
            ClientState.of(connection).order.inputEnded(connection);
        }
    }

    /** Another server repeats its requests itself, and its blocked commands must end at once. */
    @Override
    public boolean finishesPipeline(RespConnection connection) {
        ClientState client = ClientState.of(connection);
        return client.forwarded == null && !client.order.isBlocked() && !pause.holds(connection);
    }

    @Override
    public void serverCloses(RespConnection connection) {
        ClientState.orderOf(connection).stopWaiting();
        tools.shutdown().serverCloses(connection);
    }

    @Override
    public void disconnected(RespConnection connection) {
        ClientState client = ClientState.of(connection);
        client.isClosed = true;
        client.countConnected(false);
        if (client.isMonitor) {
            monitors.remove(connection);
        }
        client.release();
        pause.drop(connection);
        client.order.close();
        // The other server asks again for those of its clients that are still there.
        List.copyOf(client.waiting.values()).forEach(waiter -> waiter.end(true));
        messages.disconnected(client);
    }
}
