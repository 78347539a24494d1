package io.raftkv.kvclient;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.WrongPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Asks nodes one after the other where the shards are. A host that is cut off never replies, so the next node is asked after 200 ms
 * while the reply of the first one may still arrive. The first reply of a coordinator that has a leader ends the lookup. Other
 * replies may be out of date; the last of them is the result if there is no better one.
 *
 * <p>Threads: the client's event loop.
 */
final class RoutingLookup {
    private static final int HEDGE_MS = 200;
    private static final int REPLY_MS = 2_000;

    private final KvDispatcher dispatcher;
    private final Iterator<HostPort> rest;
    private final List<String> failures = new ArrayList<>();
    private final CompletableFuture<ClusterMap> result = new CompletableFuture<>();
    private @Nullable ClusterMap stale;
    private boolean allUnreachable = true;
    private boolean hasNoAccess;
    private int open;

    private RoutingLookup(KvDispatcher dispatcher, List<HostPort> nodes) {
        this.dispatcher = dispatcher;
        this.rest = nodes.iterator();
    }

    /** Starts a lookup. Completes on the loop, or fails with {@link NoMap}. */
    static CompletableFuture<ClusterMap> start(KvDispatcher dispatcher, List<HostPort> nodes) {
        RoutingLookup lookup = new RoutingLookup(dispatcher, nodes);
        lookup.next(false);
        return lookup.result;
    }

    /** No node reported where the shards are. */
    static final class NoMap extends IOException {
        private static final long serialVersionUID = 1L;

        /** Whether no coordinator or cluster port accepted a connection. Waiting then only helps if a node is being started. */
        final boolean allUnreachable;
        /** Whether a node did not accept the password or the certificate. */
        final boolean hasNoAccess;

        NoMap(List<String> failures, boolean allUnreachable, boolean hasNoAccess) {
            super(String.join(", ", failures));
            this.allUnreachable = allUnreachable;
            this.hasNoAccess = hasNoAccess;
        }
    }

    private void next(boolean isHedge) {
        if (result.isDone()) {
            return;
        }
        if (rest.hasNext()) {
            ask(rest.next());
        } else if (stale != null && (open == 0 || isHedge)) {
            result.complete(stale);
        } else if (open == 0) {
            result.completeExceptionally(new NoMap(failures, allUnreachable, hasNoAccess));
        }
    }

    private void ask(HostPort node) {
        open++;
        dispatcher
                .connections()
                .questions(node)
                .ask(REPLY_MS, "ROUTING", ShardRouting.SERVICE)
                .whenComplete((reply, failure) -> {
                    open--;
                    if (reply == null) {
                        allUnreachable &= RespClient.isUnreachable(failure);
                        hasNoAccess |= failure instanceof RespClient.NoAccess;
                        failures.add(WrongPort.explain(failure));
                    } else {
                        read(node, reply);
                    }
                    next(false);
                });
        dispatcher.engine().after(HEDGE_MS, () -> next(true));
    }

    private void read(HostPort node, RespValue reply) {
        try {
            ClusterMap map = reply.isError() ? ClusterMap.EMPTY : ClusterMap.of(ShardRouting.of(reply));
            if (map.shards().isEmpty()) {
                allUnreachable &= isOfWrongPort(reply);
                failures.add(node + (reply.isError() ? " replied " + reply.errorMessage() : " has no shards yet"));
            } else if (map.isStale()) {
                stale = map;
            } else {
                result.complete(map);
            }
        } catch (IllegalArgumentException e) {
            allUnreachable = false;
            failures.add(node + " sent an unexpected reply: " + e.getMessage());
        }
    }

    private static boolean isOfWrongPort(RespValue reply) {
        return reply instanceof RespValue.Error error
                && (error.code().equals(RespClient.WRONG_PORT)
                        || error.message().startsWith("ERR unknown command"));
    }
}
