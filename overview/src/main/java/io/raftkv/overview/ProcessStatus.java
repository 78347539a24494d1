package io.raftkv.overview;

import io.raftkv.admin.BuildInfo;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * A coordinator node or a KV server, with its metrics.
 *
 * <p>Threads: immutable.
 *
 * @param isCoordinator false for a KV server
 * @param state {@code up}, the role of a coordinator node, or what is wrong
 * @param metrics empty if the process has not replied, or runs a release without metrics
 */
public record ProcessStatus(
        String address, boolean isCoordinator, String state, Severity severity, MetricValues metrics) {
    private static final double MEMORY_WARNING = 0.85;
    private static final double DISK_WARNING_BYTES = 1e9;

    /** Asks all coordinator nodes, then all servers: those of the view, and those without a shard. */
    public static List<ProcessStatus> readAll(CoordinatorClient coordinator, ReplicaReader reader, ClusterView view) {
        Map<String, String> roles = new TreeMap<>();
        ClusterInfo info = coordinator.info();
        for (ClusterInfo.CoordinatorNode node : info.nodes()) {
            roles.put(node.address(), node.state());
        }
        // Only a leader knows the servers without a shard.
        TreeSet<String> servers =
                new TreeSet<>(info.leader() == null ? List.of() : coordinator.alive(ShardRouting.SERVICE));
        servers.addAll(view.replicas().keySet());
        servers.addAll(view.silent().keySet());
        List<CompletableFuture<ProcessStatus>> replies = new ArrayList<>();
        roles.forEach((address, role) -> replies.add(reader.ask(address, "COORD.METRICS")
                .handle((reply, failure) -> failure == null
                        ? replied(address, true, role, reply)
                        : silent(address, true, !role.equals("unreachable"), ReplicaReader.reason(failure)))));
        servers.forEach(address -> {
            String reason = view.silent().get(address);
            replies.add(
                    reason == null
                            ? readServer(reader, address)
                            : CompletableFuture.completedFuture(silentServer(address, reason)));
        });
        return replies.stream().map(CompletableFuture::join).toList();
    }

    /** Asks a KV server that has replied to an earlier request. Never fails. */
    public static CompletableFuture<ProcessStatus> readServer(ReplicaReader reader, String address) {
        return reader.ask(address, "RKV.METRICS")
                .handle((reply, failure) -> failure == null
                        ? replied(address, false, "up", reply)
                        : silent(address, false, true, ReplicaReader.reason(failure)));
    }

    /** Describes a KV server that does not reply. */
    public static ProcessStatus silentServer(String address, String reason) {
        return silent(address, false, false, reason);
    }

    static ProcessStatus replied(String address, boolean isCoordinator, String role, RespValue reply) {
        if (!reply.isError()) {
            MetricValues metrics = MetricValues.parse(reply.asText());
            return isCoordinator
                    ? new ProcessStatus(address, true, role, Severity.OK, metrics)
                    : server(address, metrics);
        }
        String error = reply.errorMessage();
        return error.startsWith("ERR unknown command") // An older release.
                ? new ProcessStatus(address, isCoordinator, role, Severity.OK, MetricValues.NONE)
                : new ProcessStatus(address, isCoordinator, "replies " + error, Severity.WARNING, MetricValues.NONE);
    }

    /** @param isUp whether the process has replied before. Its first metrics take a while on a busy machine */
    private static ProcessStatus silent(String address, boolean isCoordinator, boolean isUp, String reason) {
        boolean isLate = reason.startsWith("no reply");
        return new ProcessStatus(
                address,
                isCoordinator,
                isLate && isUp ? "up, but slow" : isLate ? reason : "no reply: " + reason,
                isLate && isUp ? Severity.WARNING : Severity.TROUBLE,
                MetricValues.NONE);
    }

    static ProcessStatus server(String address, MetricValues metrics) {
        List<String> problems = new ArrayList<>();
        Severity severity = Severity.OK;
        long failed = (long) metrics.get("raftkv_replicas{state=\"failed\"}");
        long leaderless = (long) metrics.get("raftkv_replicas{state=\"leaderless\"}");
        if (failed > 0) {
            problems.add(failed + (failed == 1 ? " replica failed" : " replicas failed"));
        }
        long closed = (long) metrics.get("raftkv_replicas{state=\"closed\"}");
        if (closed > 0) {
            problems.add(closed + (closed == 1 ? " replica does" : " replicas do") + " not fit the heap");
        }
        if (leaderless > 0) {
            problems.add(leaderless + (leaderless == 1 ? " shard" : " shards") + " without a leader");
        }
        if (!problems.isEmpty()) {
            severity = Severity.TROUBLE;
        }
        double memory = metrics.get("raftkv_memory_used_bytes") / metrics.get("raftkv_memory_max_bytes");
        if (memory > MEMORY_WARNING) {
            problems.add(memory > 1 ? "memory is full" : "memory is nearly full");
            severity = memory > 1 ? Severity.TROUBLE : higher(severity);
        }
        double disk = metrics.get("raftkv_disk_free_bytes");
        if (metrics.has("raftkv_disk_free_bytes") && disk < DISK_WARNING_BYTES) {
            problems.add(disk > 0 ? "disk is nearly full" : "disk is full");
            severity = disk > 0 ? higher(severity) : Severity.TROUBLE;
        }
        if (metrics.get("raftkv_shards_waiting_for_disk") > 0) {
            problems.add("writes wait for the disk");
            severity = higher(severity);
        }
        return new ProcessStatus(
                address, false, problems.isEmpty() ? "up" : String.join(", ", problems), severity, metrics);
    }

    private static Severity higher(Severity severity) {
        return severity == Severity.OK ? Severity.WARNING : severity;
    }

    /**
     * Returns how much the metrics of each process have grown, by address. A process without earlier metrics has {@link MetricValues#NONE}:
     * otherwise everything since its start would count.
     */
    public static Map<String, MetricValues> growth(List<ProcessStatus> before, List<ProcessStatus> now) {
        Map<String, MetricValues> earlier = new LinkedHashMap<>();
        before.forEach(process -> earlier.put(process.address, process.metrics));
        Map<String, MetricValues> growth = new LinkedHashMap<>();
        for (ProcessStatus process : now) {
            MetricValues old = earlier.getOrDefault(process.address, MetricValues.NONE);
            growth.put(process.address, old == MetricValues.NONE ? old : process.metrics.since(old));
        }
        return growth;
    }

    /** Returns the order in which lists show processes: the most urgent ones first, and of these those that are down. */
    public static Comparator<ProcessStatus> byUrgency() {
        return Comparator.comparing(ProcessStatus::severity).reversed().thenComparing(ProcessStatus::hasMetrics);
    }

    /** Returns whether the process has replied with metrics. */
    public boolean hasMetrics() {
        return metrics != MetricValues.NONE;
    }

    /** Returns the release; "" if it is unknown. */
    public String release() {
        return metrics.label("raftkv_server_version");
    }

    /** Returns the release and the commit. Releases before 0.4 report no commit. */
    public BuildInfo build() {
        String commit = metrics.label("raftkv_build_commit");
        return new BuildInfo(release(), commit.isEmpty() ? BuildInfo.UNKNOWN : commit);
    }

    /** Returns when the process started, in seconds since 1970; 0 if this is unknown. */
    public double startedAt() {
        return metrics.get("process_start_time_seconds");
    }
}
