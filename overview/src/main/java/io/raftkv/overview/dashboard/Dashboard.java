package io.raftkv.overview.dashboard;

import io.netty.channel.EventLoopGroup;
import io.raftkv.admin.Page;
import io.raftkv.admin.PageReply;
import io.raftkv.admin.PageRequest;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.overview.ShardExplanation;
import io.raftkv.resp.RespClient;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The pages of the dashboard. The shard map comes from one coordinator node, which knows it also without a leader. So do the services. Everything else comes
 * from the KV servers.
 *
 * <p>Threads: any.
 */
public final class Dashboard implements AutoCloseable {
    private static final int CLUSTER_INTERVAL_MS = 1_000;
    private static final int LOAD_INTERVAL_MS = 2_000;

    private final ReplicaReader servers;
    private final ClusterReader cluster;
    private final LoadReader load;
    private final LiveDocument clusterPage;
    private final LiveDocument loadPage;
    private final ServicesReader services;
    private final LiveDocument servicesPage;

    /**
     * @param node returns the address of the coordinator node to ask
     * @param loops event loops; the caller keeps ownership
     * @param options for connections to members of the cluster
     */
    public Dashboard(Supplier<String> node, EventLoopGroup loops, RespClient.Options options) {
        servers = new ReplicaReader(loops, options);
        cluster = new ClusterReader(node, servers);
        load = new LoadReader(servers);
        clusterPage = new LiveDocument(
                loops, CLUSTER_INTERVAL_MS, () -> cluster.read().thenApply(ClusterDocument::of));
        loadPage =
                new LiveDocument(loops, LOAD_INTERVAL_MS, () -> cluster.read().thenCompose(this::load));
        services = new ServicesReader(node, servers);
        servicesPage = new LiveDocument(loops, LOAD_INTERVAL_MS, services::all);
    }

    private CompletableFuture<String> load(ClusterState state) {
        return load.read(state.view()).thenApply(LoadDocument::of);
    }

    /** Shows a page only to users with the right to a command. The name of a subcommand has both words, as in {@code slowlog|get}. */
    public interface Guard {
        Page guard(String command, Page page);

        /** Shows a page only to users with all rights. */
        Page guardAll(Page page);
    }

    /**
     * Returns the pages by their paths.
     *
     * @param hasKeys whether there is a page that reads and changes keys
     */
    public Map<String, Page> pages(Guard guard, boolean hasKeys) {
        Map<String, Page> pages = new LinkedHashMap<>(StaticFiles.pages());
        pages.put("/dashboard/cluster", guard.guard("rkv.status", clusterPage));
        pages.put("/dashboard/explain", guard.guard("rkv.status", this::explain));
        pages.put("/dashboard/load", guard.guard("rkv.metrics", loadPage));
        pages.put("/dashboard/services", guard.guard("service.list", servicesPage));
        Page service = guard.guard("slot.list", services::one);
        pages.put("/dashboard/service", guard.guard("alive", guard.guard("lock.list", service)));
        Page slots = guard.guard("slowlog|get", new SlotsPage(cluster, servers));
        pages.put("/dashboard/slots", guard.guard("rkv.hotkeys", guard.guard("rkv.bigkeys", slots)));
        pages.put(
                "/dashboard/move",
                change(
                        guard,
                        "shard.move",
                        (view, request) -> Change.move(view, shardOf(request), number(request.get("group")))));
        pages.put(
                "/dashboard/split",
                change(guard, "shard.split", (view, request) -> Change.split(view, shardOf(request))));
        pages.put(
                "/dashboard/merge",
                change(
                        guard,
                        "shard.merge",
                        (view, request) -> Change.merge(view, shardOf(request), number(request.get("into")))));
        pages.put(
                "/dashboard/cancel",
                change(guard, "shard.cancel", (view, request) -> Change.cancel(view, shardOf(request))));
        pages.put("/dashboard/drain", change(guard, "join", (view, request) -> Change.drain(view, serverOf(request))));
        pages.put(
                "/dashboard/transfer",
                change(
                        guard,
                        "rkv.transfer",
                        (view, request) -> Change.transfer(view, shardOf(request), serverOf(request))));
        pages.put("/dashboard/features.js", StaticFiles.script("export const hasKeys = " + hasKeys + ";\n"));
        if (hasKeys) {
            pages.put("/dashboard/command", guard.guardAll(new CommandPage(cluster, servers)));
        }
        return pages;
    }

    private Page change(Guard guard, String command, ChangePage.Planner planner) {
        return guard.guard(command, new ChangePage(cluster, servers, planner));
    }

    private static int shardOf(PageRequest request) {
        return number(request.get("shard"));
    }

    private static String serverOf(PageRequest request) {
        return Objects.requireNonNullElse(request.get("server"), "");
    }

    /** Explains the shard whose number is the parameter {@code shard}. */
    private void explain(PageRequest request, PageReply reply) {
        int shard = shardOf(request);
        cluster.read().thenAccept(state -> {
            ClusterView view = state.view();
            if (view == null || shard < 0 || shard >= view.map().shards()) {
                reply.send(404, PageReply.TEXT, "there is no such shard\n");
            } else {
                reply.send(
                        200,
                        PageReply.JSON,
                        Json.of(ShardExplanation.of(view, view.shards().get(shard))));
            }
        });
    }

    /** Returns -1 if the text is no number with up to five digits. */
    static int number(@Nullable String text) {
        return text != null && text.matches("\\d{1,5}") ? Integer.parseInt(text) : -1;
    }

    @Override
    public void close() {
        clusterPage.close();
        loadPage.close();
        servicesPage.close();
        servers.close();
    }
}
