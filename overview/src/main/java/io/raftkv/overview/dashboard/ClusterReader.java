package io.raftkv.overview.dashboard;

import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.resp.RespValue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of the cluster by one coordinator node.
 *
 * <p>Threads: any.
 */
final class ClusterReader {
    private final Supplier<String> node;
    private final ReplicaReader servers;

    ClusterReader(Supplier<String> node, ReplicaReader servers) {
        this.node = node;
        this.servers = servers;
    }

    /** Never fails. What could not be read is null. */
    CompletableFuture<ClusterState> read() {
        CompletableFuture<@Nullable ClusterInfo> info =
                ask("COORD.INFO").thenApply(reply -> reply == null ? null : ClusterInfo.of(reply));
        CompletableFuture<@Nullable ClusterView> view = ask("ROUTING", ShardRouting.SERVICE)
                .thenCompose(reply -> reply == null
                        ? CompletableFuture.completedFuture(null)
                        : ClusterView.read(ShardRouting.of(reply), servers));
        return info.thenCombine(view, (coordinator, replicas) -> new ClusterState(node.get(), coordinator, replicas));
    }

    private CompletableFuture<@Nullable RespValue> ask(String... command) {
        return servers.ask(node.get(), command)
                .handle((reply, failure) -> failure != null || reply.isError() ? null : reply);
    }
}
