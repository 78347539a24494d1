package io.raftkv.overview.dashboard;

import io.raftkv.admin.Page;
import io.raftkv.admin.PageReply;
import io.raftkv.admin.PageRequest;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.ReplicaReader;
import java.util.List;
import java.util.Map;

/**
 * Shows what a change will do to a GET request, and makes the change after a POST request.
 *
 * <p>Threads: any.
 */
final class ChangePage implements Page {
    private final ClusterReader cluster;
    private final ReplicaReader servers;
    private final Planner planner;

    /** Plans the change that a request describes. */
    interface Planner {
        Change plan(ClusterView view, PageRequest request) throws Change.Impossible;
    }

    ChangePage(ClusterReader cluster, ReplicaReader servers, Planner planner) {
        this.cluster = cluster;
        this.servers = servers;
        this.planner = planner;
    }

    @Override
    public boolean acceptsPost() {
        return true;
    }

    @Override
    public void get(PageRequest request, PageReply reply) {
        cluster.read().thenAccept(state -> {
            ClusterView view = state.view();
            if (view == null) {
                reply.send(503, PageReply.TEXT, "The shard map is not known yet.");
                return;
            }
            try {
                Change change = planner.plan(view, request);
                if (request.isPost()) {
                    make(change, state.node(), reply);
                } else {
                    reply.send(200, PageReply.JSON, Json.of(Map.of("effects", change.effects())));
                }
            } catch (Change.Impossible e) {
                reply.send(409, PageReply.TEXT, String.valueOf(e.getMessage()));
            }
        });
    }

    private void make(Change change, String node, PageReply reply) {
        List<String> command = change.command();
        String to = change.to().isEmpty() ? node : change.to();
        servers.ask(to, command.toArray(String[]::new)).whenComplete((result, failure) -> {
            if (failure != null) {
                reply.send(503, PageReply.TEXT, to + " does not reply. The change may have been made.");
            } else if (result.isError()) {
                reply.send(409, PageReply.TEXT, result.errorMessage());
            } else {
                reply.send(200, PageReply.JSON, Json.of(Map.of("effects", List.of("The change has begun."))));
            }
        });
    }
}
