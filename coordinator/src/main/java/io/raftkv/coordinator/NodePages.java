package io.raftkv.coordinator;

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
import io.raftkv.coordinator.service.InfoReport;
import io.raftkv.coordinator.service.NodeReports;
import io.raftkv.net.tls.ServerTls;
import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.resp.CommandSpec;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Describes a coordinator node to its operators.
 *
 * <p>Threads: any.
 */
final class NodePages implements NodeReports {
    private static final CommandSpec METRICS = Objects.requireNonNull(CoordinatorCommands.find("coord.metrics"));

    private final CoordinatorNode node;
    private final @Nullable ServerTls tls;
    private final Executor collector;
    private final MetricsPage metrics = new MetricsPage(this::collect);

    NodePages(CoordinatorNode node, @Nullable ServerTls tls, Executor collector) {
        this.node = node;
        this.tls = tls;
        this.collector = collector;
    }

    /** Returns the pages by their paths. */
    Map<String, Page> byPath(EventLoopGroup loops, PageGate gate) {
        return Map.of(
                "/livez", new HealthPage(new LoopCheck(loops)::check),
                "/readyz", new HealthPage(this::readiness),
                "/metrics", gate.guard(METRICS, metrics));
    }

    Page metricsPage() {
        return metrics;
    }

    private void readiness(Health health) {
        GroupStatus status = node.status();
        if (node.isRemoved()) {
            health.problem("node", "was removed from its cluster");
        } else if (status == null) {
            health.problem("node", "waits for the other nodes to found a cluster, or to accept this node");
        } else {
            health.check(
                    "leader", node.service().leader() != 0, "the coordinator has none; start a majority of its nodes");
            long missing = status.knownCommitIndex() - status.lastApplied();
            health.check("log", missing <= 0, "is " + missing + " entries behind");
        }
    }

    @Override
    public InfoReport info() {
        return node.report();
    }

    @Override
    public CompletableFuture<byte[]> metrics() {
        return CompletableFuture.supplyAsync(metrics::text, collector);
    }

    private void collect(Metrics metrics) {
        metrics.gauge(
                "raftkv_server_has_leader",
                "1 if all Raft groups of this server have a leader, otherwise 0.",
                node.service().leader() == 0 ? 0 : 1);
        metrics.gauge(
                "raftkv_server_is_leader",
                "1 if this coordinator node leads.",
                node.service().leads() ? 1 : 0);
        GroupStatus status = node.status();
        if (status != null) {
            metrics.counter("raftkv_server_proposals_committed_total", "Committed log entries.", status.commitIndex());
            metrics.counter("raftkv_server_proposals_applied_total", "Applied log entries.", status.lastApplied());
        }
        metrics.gauge(
                "raftkv_last_backup_timestamp_seconds",
                "When the last complete backup began, in seconds since 1970; 0 if there was none.",
                node.service().lastBackupMs() / 1_000.0);
        CertificateMetrics.add(metrics, tls);
        LedgerMetrics.add(metrics, node.ledger());
        metrics.gauge(
                "raftkv_spare_servers",
                "Servers that can take the place of a dead one now.",
                node.service().spareServers());
        metrics.gauge(
                "raftkv_last_replacement_timestamp_seconds",
                "When a dead server was last replaced, in seconds since 1970; 0 if none was.",
                node.service().lastReplacementMs() / 1_000.0);
        RaftServer server = node.server();
        RaftNodeMetrics.add(metrics, node.counters(), server == null ? null : server.node());
    }
}
