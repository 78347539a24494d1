package io.raftkv.kvserver.admin;

import io.raftkv.admin.Metrics;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.CommandTimes;
import io.raftkv.kvserver.service.KvHandler;
import io.raftkv.raft.DurationHistogram;
import io.raftkv.resp.OpenConnections;

/**
 * Reports what the clients of both ports have done.
 *
 * <p>Threads: any.
 */
final class ClientMetrics {
    private static final double[] LIMITS = DurationHistogram.limits();

    private final KvHandler handler;
    private final CommandStatistics statistics;

    ClientMetrics(KvHandler handler) {
        this.handler = handler;
        this.statistics = handler.statistics();
    }

    void addTo(Metrics metrics) {
        OpenConnections connections = handler.connections();
        metrics.gauge(
                "raftkv_clients_connected",
                "Connected clients.",
                handler.clientCounts().connectedClients());
        metrics.gauge("raftkv_clients_max", "Allowed number of clients.", connections.max());
        metrics.counter(
                "raftkv_clients_rejected_total",
                "Clients that were refused because there were too many.",
                connections.rejected());
        metrics.counter(
                "raftkv_network_client_received_bytes_total",
                "Bytes received from clients.",
                connections.receivedBytes());
        metrics.counter("raftkv_network_client_sent_bytes_total", "Bytes sent to clients.", connections.sentBytes());
        metrics.counter("raftkv_keyspace_hits_total", "Keys that reads have found.", statistics.hits());
        metrics.counter("raftkv_keyspace_misses_total", "Keys that reads have not found.", statistics.misses());
        durations(metrics, "read", "readonly");
        durations(metrics, "write", "write");
        commands(metrics);
        errors(metrics);
    }

    private void durations(Metrics metrics, String kind, String flag) {
        CommandTimes times = statistics.withFlag(flag);
        long[] counts = new long[LIMITS.length];
        long below = 0;
        for (int i = 0; i < LIMITS.length - 1; i++) {
            long next = times.callsBelow(Math.round(LIMITS[i] * 1e6));
            counts[i] = next - below;
            below = next;
        }
        counts[LIMITS.length - 1] = times.calls() - below;
        metrics.histogram(
                "raftkv_command_duration_seconds",
                "Time from the receipt of a read or write to its reply, without commands that wait for their keys.",
                LIMITS,
                counts,
                times.micros() / 1e6,
                "kind",
                kind);
    }

    /** The names come from the table of commands, so there is a limited number of them. */
    private void commands(Metrics metrics) {
        statistics
                .commands()
                .forEach((name, times) -> metrics.counter(
                        "raftkv_commands_total", "Executed commands, by name.", times.calls(), "command", name));
    }

    private void errors(Metrics metrics) {
        statistics.forEachError((code, number) -> metrics.counter(
                "raftkv_command_errors_total", "Errors sent to clients, by code.", number, "code", code));
    }
}
