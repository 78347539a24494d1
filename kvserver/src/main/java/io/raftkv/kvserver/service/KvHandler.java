package io.raftkv.kvserver.service;

import io.netty.channel.EventLoop;
import io.raftkv.access.AccessControl;
import io.raftkv.access.User;
import io.raftkv.access.UserGate;
import io.raftkv.config.EventClasses;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.DataCommands;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.Monitors;
import io.raftkv.kvserver.metrics.ServerActivity;
import io.raftkv.kvserver.shard.BlockingCall;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.OpenConnections;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespHandler;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the commands of all connections to the command table. Each connection has a {@link ClientState}.
 *
 * <p>Threads: the loops of the connections.
 */
public final class KvHandler implements RespHandler {
    private final CommandTable commands;
    private final TransactionCommands transactions;
    /** Null if the clients are cluster clients. */
    private final @Nullable PlainCommands plain;

    private final UserGate gate;
    private final SizeGate sizes;
    private final CommandStatistics statistics = new CommandStatistics();
    private final ServerActivity activity;
    private final Monitors monitors;
    private final ClientPause pause;
    private final ClientMessages messages;
    /** Memory of transactions and watched keys. */
    private final LongAdder queuedBytes = new LongAdder();

    private volatile Supplier<byte[]> metrics = () -> new byte[0];

    /** Creates the handler for the cluster clients of one server. CONFIG GET returns the {@code config}. */
    public KvHandler(ShardTable table, Limits limits, Map<String, String> config, AccessControl access) {
        this(table, limits, config, access, new ClientMessages(table, limits, access.log()), null);
    }

    /** Creates the handler for clients without cluster support. They share publish/subscribe with the clients of {@code cluster}. */
    public KvHandler(ShardTable table, Limits limits, Map<String, String> config, KvHandler cluster) {
        this(table, limits, config, cluster.gate.control(), cluster.messages, new PlainCommands(table, limits));
    }

    private KvHandler(
            ShardTable table,
            Limits limits,
            Map<String, String> config,
            AccessControl access,
            ClientMessages messages,
            @Nullable PlainCommands plain) {
        this.messages = messages;
        this.plain = plain;
        sizes = new SizeGate(table);
        gate = new UserGate(access);
        gate.transactions(connection -> ClientState.of(connection).transaction != null);
        gate.onChange(KvHandler::rightsChanged);
        table.memory().count(queuedBytes::sum);
        activity = new ServerActivity(statistics, table.memory());
        commands = new CommandTable();
        monitors = new Monitors(commands);
        pause = new ClientPause(commands, this::execute);
        ToolCommands tools = new ToolCommands(
                table, limits, config, statistics, activity, monitors, pause, messages, gate, plain == null);
        ServerCommands server = new ServerCommands(table, limits, statistics, messages.notifier());
        if (plain == null) {
            server.register(commands, tools);
            ServerCommands.row(
                    commands,
                    "rkv.metrics",
                    (connection, args, reply) ->
                            CompletableFuture.runAsync(() -> reply.send(RespValue.bulk(metrics.get()))));
            transactions = new TransactionCommands(commands, table, limits, messages.commands());
        } else {
            server.registerForAll(commands, true);
            tools.register(commands, plain.on(DataCommands.get("memory")));
            plain.register(commands);
            messages.notifier().servePlainClients();
            ServerCommands.row(
                    commands,
                    "sentinel",
                    new SentinelCommand(
                            table, config.getOrDefault("master-name", "mymaster"), config.getOrDefault("plain", "0")));
            transactions = new PlainTransactions(commands, table, limits, messages);
        }
        messages.register(commands, plain == null);
        transactions.register();
        commands.describe(KvCommands::withHints);
        statistics.observe(commands);
        commands.guard(gate::of);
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
        metrics = text;
    }

    /** Returns the statistics of the commands of these clients. */
    public CommandStatistics statistics() {
        return statistics;
    }

    /** Returns the open connections of these clients. */
    public OpenConnections connections() {
        return activity.connections();
    }

    /** Changes the setting {@code notify-keyspace-events}. */
    public void setKeyspaceEvents(EventClasses classes) {
        messages.notifier().setEventClasses(classes);
    }

    /**
     * Publishes keyspace events also to the clients of all other servers.
     *
     * @param loop for the connections to these servers
     */
    public void shareKeyspaceEvents(EventLoop loop) {
        messages.shareKeyspaceEvents(loop);
    }

    @Override
    public void opened(OpenConnections connections) {
        activity.opened(connections);
        gate.opened(connections);
    }

    @Override
    public void everySecond() {
        activity.everySecond();
    }

    @Override
    public void connected(RespConnection connection) {
        activity.connected();
        ClientState client = new ClientState(
                messages.connected(connection, plain != null), statistics.of(connection.eventLoop()), queuedBytes);
        connection.attach(client);
        gate.connected(connection);
        if (plain != null) {
            plain.connected(connection, client);
        }
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        if (!pause.isActive() || !pause.hold(connection, args, reply)) {
            execute(connection, args, reply);
        }
    }

    @Override
    public void tooLarge(RespConnection connection, String error, Reply reply) {
        TransactionCommands.refuse(connection, error + Limits.SETTING, reply);
    }

    /** Returns false for a command that a client must not send before it has authenticated. Strangers could flood the operators. */
    private boolean isMonitored(RespConnection connection, byte[][] args) {
        CommandSpec command = commands.find(args);
        return connection.user() != null
                || connection.isMember()
                || command != null && command.flags().contains("no_auth");
    }

    private void execute(RespConnection connection, byte[][] args, Reply reply) {
        if (monitors.isWatched() && isMonitored(connection, args)) {
            monitors.send(connection, args);
        }
        PlainClient client = ClientState.of(connection).plain;
        if (client != null) {
            client.received();
        }
        String refusal = messages.commands().refusal(connection, commands, args);
        String excess = sizes.refusal(args);
        if (excess != null) {
            TransactionCommands.refuse(connection, excess, reply);
        } else if (refusal != null) {
            reply.error(refusal);
        } else if (!transactions.queue(connection, args, reply)) {
            commands.command(connection, args, reply);
        }
        ClientMessages.executed(ClientState.of(connection), args);
    }

    /**
     * As Redis, ends a client that waits for keys or for the end of a pause. Otherwise the next element would be sent to a client that is gone.
     */
    @Override
    public void inputEnded(RespConnection connection) {
        if (ClientState.of(connection).order.isBlocked() || pause.holds(connection)) {
            connection.close();
        }
    }

    /** Ends a command that waits for its keys as if its time were over. */
    @Override
    public void serverCloses(RespConnection connection) {
        ClientState.of(connection).order.stopWaiting(BlockingCall.TIMED_OUT);
    }

    @Override
    public void disconnected(RespConnection connection) {
        ClientState client = ClientState.of(connection);
        client.isClosed = true;
        if (client.isMonitor) {
            monitors.remove(connection);
        }
        client.release();
        pause.drop(connection);
        client.order.close();
        List.copyOf(client.waiting.values()).forEach(Runnable::run);
        messages.disconnected(client);
    }
}
