package io.raftkv.kvserver.admin;

import io.netty.channel.EventLoopGroup;
import io.raftkv.admin.CertificateMetrics;
import io.raftkv.admin.Health;
import io.raftkv.admin.HealthPage;
import io.raftkv.admin.LedgerMetrics;
import io.raftkv.admin.LoopCheck;
import io.raftkv.admin.Metrics;
import io.raftkv.admin.MetricsPage;
import io.raftkv.admin.Page;
import io.raftkv.admin.PageGate;
import io.raftkv.admin.RaftNodeMetrics;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.sentinel.Sentinel;
import io.raftkv.kvserver.service.KvHandler;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.net.tls.ServerTls;
import io.raftkv.protocol.KvCommands;
import io.raftkv.raft.RaftCounters;
import io.raftkv.raft.driver.RaftNode;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The pages of a KV server for operators.
 *
 * <p>Threads: that of the port for operators.
 */
public final class ServerPages {
    private final LocalShards local;
    private final ShardTable table;
    private final RaftCounters counters;
    private final Supplier<@Nullable RaftNode> node;
    private final ClientMetrics clients;
    private final Sentinel sentinel;
    private final @Nullable ServerTls tls;
    private final MetricsPage metrics = new MetricsPage(this::collect);

    /** @param node returns null until the node is open */
    public ServerPages(
            LocalShards local,
            RaftCounters counters,
            Supplier<@Nullable RaftNode> node,
            KvHandler handler,
            @Nullable ServerTls tls) {
        this.local = local;
        this.table = local.table;
        this.counters = counters;
        this.node = node;
        this.tls = tls;
        this.clients = new ClientMetrics(handler);
        this.sentinel = handler.sentinel();
    }

    /**
     * Returns the pages by their paths.
     *
     * @param isListening whether the ports for clients are open
     */
    public Map<String, Page> byPath(EventLoopGroup loops, PageGate gate, BooleanSupplier isListening) {
        Readiness readiness = new Readiness(table);
        return Map.of(
                "/livez",
                new HealthPage(new LoopCheck(loops)::check),
                "/readyz",
                readyPage(isListening, readiness::check),
                "/readyz/server",
                readyPage(isListening, readiness::checkOwn),
                "/readyz/plain",
                readyPage(
                        isListening,
                        health -> health.check(
                                "plain port",
                                sentinel.reachesLeader(),
                                "is off, or reaches no leader of the databases")),
                "/metrics",
                gate.guard(KvCommands.get("rkv.metrics"), metrics));
    }

    private static Page readyPage(BooleanSupplier isListening, Consumer<Health> checks) {
        return new HealthPage(health -> {
            if (!isListening.getAsBoolean()) {
                health.problem("ports", "those for Redis clients are not open yet");
            }
            checks.accept(health);
        });
    }

    /** Returns the metrics in the text format of Prometheus. Threads: any. */
    public byte[] metrics() {
        return metrics.text();
    }

    private void collect(Metrics metrics) {
        new ShardMetrics(table).addTo(metrics);
        metrics.gauge("raftkv_memory_used_bytes", "Memory for data and requests.", local.memory.usedBytes());
        metrics.gauge("raftkv_memory_max_bytes", "The setting maxmemory.", local.memory.maxBytes());
        LedgerMetrics.add(metrics, local.memory.ledger());
        metrics.counter(
                "raftkv_evicted_keys_total",
                "Keys that this server has evicted while it led their shard.",
                table.groups().stream().mapToLong(ShardGroup::evictedKeys).sum());
        DiskMetrics.add(metrics, local.disk.status());
        clients.addTo(metrics);
        CertificateMetrics.add(metrics, tls);
        RaftNodeMetrics.add(metrics, counters, node.get());
    }
}
