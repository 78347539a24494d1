package io.raftkv.overview.dashboard;

import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ProcessStatus;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads what all servers have done since the previous call.
 *
 * <p>Threads: one call at a time.
 */
final class LoadReader {

    private final ReplicaReader servers;
    private volatile @Nullable Moment last;

    /** The counters of all servers at one moment. */
    record Moment(long nanos, List<ProcessStatus> servers, SlotTraffic traffic) {}

    /** @param before null at the first time */
    record Interval(@Nullable Moment before, Moment now) {}

    LoadReader(ReplicaReader servers) {
        this.servers = servers;
    }

    /** Never fails. */
    CompletableFuture<Interval> read(@Nullable ClusterView view) {
        List<CompletableFuture<ProcessStatus>> metrics = new ArrayList<>();
        List<CompletableFuture<@Nullable RespValue>> traffic = new ArrayList<>();
        if (view != null) {
            view.silent()
                    .forEach((address, reason) -> metrics.add(
                            CompletableFuture.completedFuture(ProcessStatus.silentServer(address, reason))));
            for (String address : new TreeSet<>(view.replicas().keySet())) {
                metrics.add(ProcessStatus.readServer(servers, address));
                traffic.add(servers.ask(address, "RKV.TRAFFIC")
                        .handle((reply, failure) -> failure != null || reply.isError() ? null : reply));
            }
        }
        List<CompletableFuture<?>> all = new ArrayList<>(metrics);
        all.addAll(traffic);
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)).thenApply(done -> {
            SlotTraffic slots = SlotTraffic.of(traffic.stream()
                    .map(CompletableFuture::join)
                    .filter(Objects::nonNull)
                    .toList());
            Moment now = new Moment(
                    System.nanoTime(),
                    metrics.stream().map(CompletableFuture::join).toList(),
                    slots);
            Interval interval = new Interval(last, now);
            last = now;
            return interval;
        });
    }
}
