package io.raftkv.kvserver.tools;

import io.raftkv.admin.BuildInfo;
import io.raftkv.config.HostPort;
import io.raftkv.config.ReadPolicy;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.DiskStatus;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.ProcessFacts;
import io.raftkv.kvserver.metrics.ServerActivity;
import io.raftkv.kvserver.route.ClientCounts;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.PlainClient;
import io.raftkv.kvserver.route.Port;
import io.raftkv.kvserver.route.VisibleShards;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.GroupStatus;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.NumberText;
import io.raftkv.resp.RedisVersion;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Executes INFO, with the fields of Redis 7.0 that have a meaning here, and a section on Raft. It never iterates over keys. Other parts
 * of the server can {@link #add} lines.
 *
 * <p>Threads: any.
 */
final class InfoCommand implements CommandHandler {
    /** The sections that INFO returns only if they are asked for. */
    private static final Set<String> DETAILS = Set.of("commandstats", "latencystats");

    private static final long[] NOTHING_ELSEWHERE = new long[2 * PlainDatabases.COUNT];
    private static final double[] PERCENTILES = {50, 99, 99.9};

    private final LocalShards shards;
    private final ShardTable table;
    private final CommandStatistics statistics;
    private final ServerActivity activity;
    private final boolean isCluster;
    private final Port port;
    private final Supplier<ReplicationRole> roles;
    private final long startNanos = System.nanoTime();
    private final Map<String, List<Consumer<Text>>> sections = new LinkedHashMap<>();

    InfoCommand(
            LocalShards shards,
            CommandStatistics statistics,
            ServerActivity activity,
            ClientCounts counts,
            Port port,
            Supplier<ReplicationRole> roles) {
        this.shards = shards;
        this.table = shards.table;
        this.statistics = statistics;
        this.activity = activity;
        this.isCluster = port == Port.CLUSTER;
        this.roles = roles;
        this.port = port;
        add("Server", this::server);
        add("Clients", text -> text.line("connected_clients", counts.connectedClients())
                .line("maxclients", activity.connections().max()));
        add("Memory", this::memory);
        add("Persistence", text -> text.line("loading", 0).line("async_loading", 0));
        add("Persistence", text -> shards.save.describe(isCluster, text::line));
        add("Persistence", text -> text.line("aof_enabled", 1)
                .line("aof_rewrite_in_progress", 0)
                .line("aof_last_bgrewrite_status", "ok")
                .line("aof_last_write_status", shards.disk.isNearlyFull() ? "err" : "ok"));
        add("Disk", this::disk);
        TotalsSinceReset totals = new TotalsSinceReset(table, activity);
        statistics.onReset(totals::reset);
        add("Stats", text -> totals.forEach(text::line));
        add("Stats", this::stats);
        add("Replication", this::replication);
        add("CPU", InfoCommand::cpu);
        add("Modules", text -> {});
        add("Commandstats", this::commands);
        add(
                "Errorstats",
                text -> statistics.forEachError((code, count) -> text.line("errorstat_" + code, "count=" + count)));
        add("Latencystats", this::latencies);
        add("Cluster", text -> text.line("cluster_enabled", isCluster ? 1 : 0));
        add("Keyspace", this::keyspace);
        add("Raft", this::raft);
    }

    /** Adds lines to a section, or a new section. */
    void add(String section, Consumer<Text> lines) {
        sections.computeIfAbsent(section, added -> new ArrayList<>()).add(lines);
    }

    /** Removes all other sections. */
    void keepOnly(String... names) {
        sections.keySet().retainAll(List.of(names));
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        Set<String> wanted = new HashSet<>();
        for (int i = 1; i < args.length; i++) {
            wanted.add(new String(args[i], StandardCharsets.UTF_8).toLowerCase(Locale.ROOT));
        }
        boolean all = wanted.contains("all") || wanted.contains("everything");
        boolean usual = wanted.isEmpty() || wanted.contains("default");
        PlainClient client = ClientState.of(connection).plain;
        int database = ClientState.of(connection).database;
        int number = isCluster ? table.self().port() : connection.localPort();
        if (!isCluster && client != null && (all || usual || wanted.contains("keyspace"))) {
            client.countElsewhere(
                    reply, counts -> reply.send(reply(wanted, all, usual, new Text(database, number, counts))));
        } else {
            reply.send(reply(wanted, all, usual, new Text(database, number, NOTHING_ELSEWHERE)));
        }
    }

    private RespValue reply(Set<String> wanted, boolean all, boolean usual, Text text) {
        sections.forEach((name, lines) -> {
            String section = name.toLowerCase(Locale.ROOT);
            if (all || wanted.contains(section) || usual && !DETAILS.contains(section)) {
                text.section(name);
                lines.forEach(part -> part.accept(text));
            }
        });
        return new RespValue.Verbatim("txt", text.toString());
    }

    private void server(Text text) {
        long seconds = (System.nanoTime() - startNanos) / 1_000_000_000L;
        text.line("redis_version", RedisVersion.TEXT)
                .line("raftkv_version", BuildInfo.OWN.version())
                .line("raftkv_commit", BuildInfo.OWN.commit())
                .line("redis_mode", port.mode())
                .line(
                        "os",
                        System.getProperty("os.name", "unknown") + " " + System.getProperty("os.version", "") + " "
                                + System.getProperty("os.arch", ""))
                .line("arch_bits", 64)
                .line("java_version", System.getProperty("java.version", "unknown"))
                .line("process_id", ProcessHandle.current().pid())
                .line("run_id", Topology.nodeIdOf(table.serverId()))
                .line("tcp_port", text.port)
                .line("server_time_usec", System.currentTimeMillis() * 1_000)
                .line("uptime_in_seconds", seconds)
                .line("uptime_in_days", seconds / 86_400);
    }

    private void memory(Text text) {
        Runtime runtime = Runtime.getRuntime();
        long used = shards.memory.usedBytes();
        long peak = activity.peakMemory();
        long data = sum(group -> group.engine().bytes());
        long resident = ProcessFacts.residentBytes();
        text.bytes("used_memory", used);
        if (resident > 0) { // An empty Redis uses about 1 MiB, which bounds its ratio.
            text.bytes("used_memory_rss", resident)
                    .line("mem_fragmentation_ratio", decimals((double) resident / Math.max(1 << 20, used), 2))
                    .line("mem_fragmentation_bytes", resident - used);
        }
        text.bytes("used_memory_peak", peak)
                .line("used_memory_peak_perc", decimals(100.0 * used / Math.max(1, peak), 2) + "%")
                .line("used_memory_overhead", Math.max(0, used - data))
                .line("used_memory_dataset", data)
                .line("used_memory_dataset_perc", decimals(100.0 * Math.min(data, used) / Math.max(1, used), 2) + "%");
        if (resident > 0) {
            text.bytes("total_system_memory", ProcessFacts.machineBytes());
        }
        text.bytes("maxmemory", shards.memory.maxBytes())
                .line(
                        "maxmemory_policy",
                        shards.memory
                                .cache()
                                .policyOf(table.storedIn(text.database))
                                .toString())
                .line("heap_used", runtime.totalMemory() - runtime.freeMemory())
                .line("heap_max", runtime.maxMemory());
        Scripts.Counts scripts = table.withScripts().stream()
                .map(ShardGroup::scriptCounts)
                .reduce(new Scripts.Counts(0, 0, 0), Scripts.Counts::max);
        text.line("number_of_cached_scripts", scripts.scripts())
                .line("number_of_functions", scripts.functions())
                .line("number_of_libraries", scripts.libraries())
                .line("lazyfree_pending_objects", sum(group -> group.engine().deletedValues()));
        Ledger ledger = shards.memory.ledger();
        text.line("ledger_used", ledger.usedBytes())
                .line("ledger_free", ledger.freeBytes())
                .line("ledger_capacity", ledger.capacity());
        ledger.usedByName().forEach((name, bytes) -> text.line("mem_account_" + name.replace('-', '_'), bytes));
    }

    private static void cpu(Text text) {
        ProcessFacts.CpuTime time = ProcessFacts.cpuTime();
        text.line("used_cpu_sys", decimals(time.systemSeconds(), 6))
                .line("used_cpu_user", decimals(time.userSeconds(), 6));
    }

    private void disk(Text text) {
        DiskStatus disk = shards.disk.status();
        text.line("disk_shards", disk.shards())
                .bytes("disk_data", disk.dataBytes())
                .bytes("disk_pending_compaction", disk.compactionBytes())
                .bytes("disk_cache", disk.cacheBytes())
                .line("disk_cache_hits", disk.hits())
                .line("disk_cache_misses", disk.misses())
                .line(
                        "disk_cache_hits_perc",
                        decimals(100.0 * disk.hits() / Math.max(1, disk.hits() + disk.misses()), 2) + "%")
                .line("disk_write_waits", disk.waits())
                .line("disk_write_waits_ms", disk.waitedNanos() / 1_000_000);
    }

    private void stats(Text text) {
        ServerActivity.Rates rates = activity.rates();
        text.line("total_commands_processed", statistics.executed())
                .line("instantaneous_ops_per_sec", rates.commands())
                .line("instantaneous_input_kbps", decimals(rates.receivedKilobytes(), 2))
                .line("instantaneous_output_kbps", decimals(rates.sentKilobytes(), 2))
                .line("keyspace_hits", statistics.hits())
                .line("keyspace_misses", statistics.misses())
                .line("total_error_replies", statistics.errors());
    }

    private void replication(Text text) {
        ReplicationRole role = roles.get();
        Topology.Node master = role.master();
        text.line("role", master == null ? "master" : "slave");
        if (master != null) {
            text.line("master_host", master.address().host())
                    .line("master_port", master.address().port())
                    .line("master_link_status", master.alive() ? "up" : "down");
        }
        text.line("connected_slaves", role.replicas().size());
        for (int i = 0; i < role.replicas().size(); i++) {
            ReplicationRole.Replica replica = role.replicas().get(i);
            HostPort address = replica.address();
            text.line(
                    "slave" + i,
                    "ip=" + address.host() + ",port=" + address.port() + ",state=online,offset=" + replica.offset()
                            + ",lag=0");
        }
        text.line("master_failover_state", "no-failover")
                .line("master_replid", Topology.nodeIdOf(table.serverId()))
                .line("master_repl_offset", role.offset());
    }

    private void commands(Text text) {
        statistics.commands().forEach((name, times) -> {
            long calls = times.calls();
            text.line(
                    "cmdstat_" + name,
                    "calls=" + calls + ",usec=" + times.micros() + ",usec_per_call="
                            + decimals((double) times.micros() / Math.max(1, calls), 2) + ",rejected_calls="
                            + times.rejections() + ",failed_calls=" + times.failures());
        });
    }

    private void latencies(Text text) {
        statistics.commands().forEach((name, times) -> {
            if (times.timedCalls() > 0) {
                StringBuilder values = new StringBuilder();
                for (double percentile : PERCENTILES) {
                    values.append(values.isEmpty() ? "p" : ",p")
                            .append(
                                    percentile == Math.rint(percentile)
                                            ? decimals(percentile, 0)
                                            : decimals(percentile, 1))
                            .append('=')
                            .append(times.percentile(percentile / 100))
                            .append(".000");
                }
                text.line("latency_percentiles_usec_" + name, values);
            }
        });
    }

    private void keyspace(Text text) {
        if (isCluster) {
            keyspace(text, 0, 0);
            return;
        }
        for (int database = 0; database < PlainDatabases.COUNT; database++) {
            keyspace(text, database, table.storedIn(PlainDatabases.inEngine(database)));
        }
    }

    /** Cluster clients see the keys that this server leads, other clients those of its replicas. */
    private void keyspace(Text text, int database, int inEngine) {
        long keys = text.keysElsewhere[2 * database];
        long expiring = text.keysElsewhere[2 * database + 1];
        long estimated = 0;
        double ttlSum = 0;
        for (ShardGroup group : isCluster ? new VisibleShards(shards).all() : table.groups()) {
            long own = group.engine().expiringKeys(inEngine);
            long ttlMs = group.meanTtlMs(inEngine);
            keys += group.engine().size(inEngine);
            expiring += own;
            estimated += ttlMs == 0 ? 0 : own;
            ttlSum += (double) ttlMs * own;
        }
        if (keys > 0) {
            text.line(
                    "db" + database,
                    "keys=" + keys + ",expires=" + expiring + ",avg_ttl="
                            + Math.round(ttlSum / Math.max(1, estimated)));
        }
    }

    long sum(ToLongFunction<ShardGroup> number) {
        return table.groups().stream().mapToLong(number).sum();
    }

    /** Returns the {@link ReadPolicy} of the cluster; empty until its first shard was opened. */
    private String reads() {
        return table.state().genesis().values().stream()
                .findFirst()
                .map(genesis -> ReadPolicy.of(genesis.leaseMs()).toString())
                .orElse("");
    }

    private void raft(Text text) {
        List<ShardGroup> groups = table.groups();
        text.line("raft_cluster_id", table.state().clusterId())
                .line("raft_feature_level", table.state().level())
                .line("raft_server_id", Long.toHexString(table.serverId()))
                .line("raft_shards", table.shards())
                .line("raft_replicas", groups.size())
                .line("raft_leads", table.led().size())
                .line("raft_map_version", table.state().map().version())
                .line("raft_reads", reads());
        if (table.sharedDatabase() != 0) {
            text.line("raft_shared_database", PlainDatabases.forClients(table.sharedDatabase()));
        }
        for (ShardGroup group : groups) {
            GroupStatus status = group.group().status();
            text.line(
                    "raft_shard" + group.shard(),
                    "role=" + status.role().name().toLowerCase(Locale.ROOT) + ",term=" + status.term() + ",commit="
                            + status.commitIndex() + ",applied=" + status.lastApplied() + ",last="
                            + status.lastIndex() + ",lease=" + status.holdsLease() + ",sessions="
                            + group.sessions().sessions() + ",session_bytes="
                            + group.sessions().resultBytes());
        }
    }

    private static String decimals(double value, int places) {
        return NumberText.fixed(value, places);
    }

    /** Builds the reply line by line. */
    static final class Text {
        private static final String UNITS = "BKMGTP";

        /** The one that the client has selected, in the engine. */
        private final int database;

        private final int port;
        /** See {@link io.raftkv.kvserver.plain.DatabaseShards#countElsewhere}. */
        private final long[] keysElsewhere;

        private final StringBuilder out = new StringBuilder();

        private Text(int database, int port, long[] keysElsewhere) {
            this.port = port;
            this.database = database;
            this.keysElsewhere = keysElsewhere;
        }

        private void section(String name) {
            if (out.length() > 0) {
                out.append("\r\n");
            }
            out.append("# ").append(name).append("\r\n");
        }

        Text line(String name, Object value) {
            out.append(name).append(':').append(value).append("\r\n");
            return this;
        }

        /** Adds a number of bytes, and a second line for humans. */
        Text bytes(String name, long bytes) {
            double rounded = bytes;
            int unit = 0;
            for (; rounded >= 1024; rounded /= 1024) {
                unit++;
            }
            return line(name, bytes).line(name + "_human", decimals(rounded, unit == 0 ? 0 : 2) + UNITS.charAt(unit));
        }

        @Override
        public String toString() {
            return out.toString();
        }
    }
}
