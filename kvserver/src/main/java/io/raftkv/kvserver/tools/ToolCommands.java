package io.raftkv.kvserver.tools;

import io.raftkv.access.AccessLog;
import io.raftkv.access.AclCommands;
import io.raftkv.access.UserGate;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.StorageEngine;
import io.raftkv.kvserver.cluster.ArrivingShards;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.SharedSettings;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.Monitors;
import io.raftkv.kvserver.metrics.ServerActivity;
import io.raftkv.kvserver.pubsub.PubSub;
import io.raftkv.kvserver.resources.SideThread;
import io.raftkv.kvserver.route.ClientCounts;
import io.raftkv.kvserver.route.ClientMessages;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.Port;
import io.raftkv.kvserver.sentinel.Sentinel;
import io.raftkv.kvserver.sentinel.SentinelCommand;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Builds the commands by which operators, tools and client libraries observe and configure a server. Threads: any. */
public final class ToolCommands {

    private final LocalShards shards;
    private final ShardTable table;
    private final Executor metricsThread = SideThread.named("metrics");
    private final ServerConfig config;
    private final CommandStatistics statistics;
    private final ServerActivity activity;
    private final Monitors monitors;
    private final ClientPause pause;
    private final ClientMessages messages;
    private final UserGate gate;
    private final SettingChanges changes;
    private final ConfigCommands settings;
    private final PlainClientList plainClients;
    private final Sentinel sentinel;
    private final Shutdown shutdown;

    /** Empty for none. */
    private final String zone;

    private volatile Supplier<byte[]> metrics = () -> new byte[0];

    /** @param config the settings of the configuration file */
    public ToolCommands(
            LocalShards shards,
            ServerConfig config,
            SharedSettings shared,
            CommandStatistics statistics,
            ServerActivity activity,
            Monitors monitors,
            ClientPause pause,
            ClientMessages messages,
            UserGate gate) {
        this.shards = shards;
        this.table = shards.table;
        this.config = config;
        this.statistics = statistics;
        this.activity = activity;
        this.monitors = monitors;
        this.pause = pause;
        this.shutdown = new Shutdown(shards, pause);
        this.messages = messages;
        this.gate = gate;
        statistics.onReset(gate.control().log()::resetTotals);
        Settings all = ServerSettings.of(shards, config, statistics, activity, messages.notifier(), gate);
        this.changes = new SettingChanges(
                all, shared, messages.peers(), shards, gate.control().users());
        this.settings = new ConfigCommands(all, changes, new PasswordSetting(gate), statistics);
        this.plainClients = new PlainClientList(shards.levels, messages.peers());
        this.zone = config.placement().zone();
        this.sentinel = new Sentinel(table, config, messages::announce, new SentinelClients(activity));
    }

    public Shutdown shutdown() {
        return shutdown;
    }

    public SettingChanges settings() {
        return changes;
    }

    public Sentinel sentinel() {
        return sentinel;
    }

    /** The server is about to listen. Some settings need its connections. */
    public void opened() {
        changes.start();
    }

    /** Sets the source of RKV.METRICS. It may block for a moment. */
    public void setMetrics(Supplier<byte[]> text) {
        metrics = text;
    }

    private void sendMetrics(RespConnection connection, byte[][] args, Reply reply) {
        CompletableFuture.supplyAsync(metrics, metricsThread)
                .whenComplete((text, failure) -> reply.send(
                        failure == null ? RespValue.bulk(text) : RespValue.error("ERR internal error: " + failure)));
    }

    /** Returns the source of the free bytes of the disk; null if new shards are kept in memory. */
    private @Nullable LongSupplier freeDisk() {
        return config.engine() == StorageEngine.ROCKSDB ? config.data().toFile()::getUsableSpace : null;
    }

    /**
     * Adds the commands to the table of a port.
     *
     * @param isCluster whether its clients see a cluster instead of a single server
     * @param memoryUsage executes MEMORY USAGE
     */
    public void register(CommandTable rows, boolean isCluster, CommandHandler memoryUsage) {

        registerClient(rows, isCluster);
        Handlers.add(rows, "info", info(isCluster ? Port.CLUSTER : Port.PLAIN));
        new SyncCommands(shards, isCluster).register(rows);
        rows.register(settings.table(isCluster));
        rows.register(new AclCommands(gate, rows).table());
        rows.register(new SlowLogCommands(statistics.slowLog()).table());
        rows.register(new LatencyCommands(statistics).table());
        rows.register(new MemoryCommands(table, shards.memory, activity, memoryUsage).table());
        HotKeysCommand hot = new HotKeysCommand(table, statistics);
        Handlers.add(rows, "rkv.hotkeys", Handlers.checked(hot::hotKeys));
        Handlers.add(rows, "rkv.traffic", hot::traffic);
        Handlers.add(rows, "rkv.bigkeys", new BigKeysCommand(table));
        Handlers.add(rows, "rkv.metrics", this::sendMetrics);
        Handlers.add(rows, "module", (connection, args, reply) -> reply.send(RespValue.array()));
        Handlers.add(rows, "lolwut", new Lolwut());
        Handlers.add(rows, "shutdown", Handlers.checked(shutdown::command));
        Handlers.add(
                rows,
                "role",
                (connection, args, reply) -> reply.send(role(isCluster).toReply()));
        if (isCluster) {
            rows.register(new ClusterCommands(shards, statistics).table());
            Handlers.add(rows, "rkv.status", new StatusCommand(shards, zone));
            Handlers.add(rows, "rkv.transfer", new TransferCommand(table));
            BackupCommand backups = new BackupCommand(table, shards.memory, shards::pacer, config.data());
            Handlers.add(rows, "rkv.backup", backups);
            Handlers.add(rows, "rkv.cut", Handlers.checked(new CutCommand(shards, backups)::execute));
            Handlers.add(rows, "rkv.reserve", new ReserveCommand(new ArrivingShards(table, shards.memory, freeDisk())));
            Handlers.add(rows, "rkv.clients", plainClients::forPeer);
            Handlers.add(rows, "rkv.settings", settings::forPeer);
            Handlers.add(rows, "rkv.limits", changes.sharedLimits::forPeer);
            Handlers.add(rows, "rkv.config", settings.report(rows));
            Handlers.add(rows, "rkv.sentinel", sentinel::forPeer);
        } else {
            Handlers.add(rows, "sentinel", new SentinelCommand(sentinel, false));
        }
    }

    /** Adds all commands of the Sentinel port. */
    public void registerForSentinel(CommandTable rows) {
        ConnectionCommands connections = new ConnectionCommands(Map.of("mode", Port.SENTINEL.mode()));
        connections.role(Port.SENTINEL::mode);
        connections.limitTo(
                connection -> connection.localPort() == config.operation().sentinelPort());
        connections.describeClients(
                (connection, fields) -> ClientMessages.describe(ClientState.of(connection), fields));
        connections.onReset(messages::reset);
        gate.authenticate(connections);
        rows.register(connections);
        messages.registerForSentinel(rows);
        Handlers.add(rows, "sentinel", new SentinelCommand(sentinel, true));
        RespValue role = RespValue.array(RespValue.bulk("sentinel"), RespValue.array(RespValue.bulk(sentinel.name())));
        Handlers.add(rows, "role", (connection, args, reply) -> reply.send(role));
        InfoCommand info = info(Port.SENTINEL);
        info.keepOnly("Server", "Clients", "Stats", "CPU");
        info.add("Sentinel", text -> text.line("sentinel_masters", 1).line("master0", sentinel.describeMaster()));
        Handlers.add(rows, "info", info);
    }

    private ReplicationRole role(boolean isCluster) {
        return isCluster ? ReplicationRole.atClusterPort(shards) : ReplicationRole.atPlainPort(table, sentinel);
    }

    private InfoCommand info(Port port) {
        boolean isCluster = port == Port.CLUSTER;
        ClientCounts counts = messages.counts();
        InfoCommand info = new InfoCommand(shards, statistics, activity, counts, port, () -> role(isCluster));
        info.add("Server", text -> text.line("availability_zone", zone));
        info.add(
                "Clients",
                text -> text.line("blocked_clients", info.sum(ShardGroup::blockedRequests) + pause.heldClients())
                        .line("tracking_clients", counts.trackingClients())
                        .line("pubsub_clients", messages.subscribers())
                        .line("watching_clients", counts.watchingClients())
                        .line("total_watched_keys", counts.watchedKeys())
                        .line("total_blocking_keys", info.sum(ShardGroup::awaitedKeys)));
        PubSub pubsub = messages.pubsub();
        AccessLog refusals = gate.control().log();
        info.add(
                "Stats",
                text -> text.line("pubsub_channels", pubsub.channels().size())
                        .line("pubsub_patterns", pubsub.patternCount())
                        .line(
                                "pubsubshard_channels",
                                pubsub.shardChannels(!isCluster).size())
                        .line("tracking_total_keys", messages.notifier().trackedKeys())
                        .line("tracking_total_items", messages.notifier().rememberedKeys())
                        .line("tracking_total_prefixes", messages.notifier().trackedPrefixes())
                        .line("acl_access_denied_auth", refusals.total("auth"))
                        .line("acl_access_denied_cmd", refusals.total("command"))
                        .line("acl_access_denied_key", refusals.total("key"))
                        .line("acl_access_denied_channel", refusals.total("channel"))
                        .line("acl_access_denied_db", refusals.total("database")));
        return info;
    }

    private void registerClient(CommandTable rows, boolean isCluster) {
        Map<String, String> hello = new TreeMap<>(Map.of("mode", (isCluster ? Port.CLUSTER : Port.PLAIN).mode()));
        if (!zone.isEmpty()) {
            hello.put("availability_zone", zone);
        }
        ConnectionCommands connections = new ConnectionCommands(hello);
        connections.role(() -> role(isCluster).master() == null ? "master" : "replica");
        connections
                .client()
                .register(KvCommands.subcommand("client|pause"), pause::pause)
                .register(KvCommands.subcommand("client|unpause"), pause::unpause)
                .register(KvCommands.subcommand("client|unblock"), new UnblockCommand());
        connections.client().wrap("no-touch", handler -> new MissedEffects().reporting("CLIENT NO-TOUCH", handler));
        messages.register(connections);
        if (!isCluster) {
            plainClients.extend(connections);
        }
        connections.describeClients((connection, fields) -> {
            ClientState client = ClientState.of(connection);
            if (client.port == Port.PLAIN) {
                fields.set("db", PlainDatabases.forClients(client.database));
            }
            if (client.transaction != null) {
                fields.flag('x').set("multi", client.transaction.size() + client.transaction.locals.size());
            }
            fields.set("watch", client.watchedKeys());
            ClientMessages.describe(client, fields);
            if (client.order.isBlocked() || pause.holds(connection)) {
                fields.flag('b');
            }
            if (client.readsAtFollowers) {
                fields.flag('r');
            }
            if (client.isMonitor) {
                fields.flag('O');
            }
        });
        connections.onReset(connection -> {
            messages.reset(connection);
            ClientState client = ClientState.of(connection);
            client.reset();
            client.isMonitor = false;
            client.readsAtFollowers = false;
            client.spansSlots = false;
            if (client.port == Port.PLAIN) {
                client.database = PlainDatabases.inEngine(0);
            }
            monitors.remove(connection);
        });
        gate.authenticate(connections);
        rows.register(connections);
        Handlers.add(rows, "monitor", this::monitor);
    }

    private void monitor(RespConnection connection, byte[][] args, Reply reply) {
        ClientState client = ClientState.of(connection);
        client.beginListening(ClientState::mayMonitor, reply, () -> {
            client.isMonitor = true;
            monitors.add(connection);
            reply.ok();
        });
    }
}
