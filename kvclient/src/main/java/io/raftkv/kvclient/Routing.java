package io.raftkv.kvclient;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the server for each request. Any node can report where the shards are. The client asks coordinators first, because their
 * map is the newest, and then KV servers, which also reply while the coordinators have no majority. MOVED and WRONGSHARD replies correct the map.
 *
 * <p>Threads: the client's event loop. Any thread may call {@link #owners}, {@link #canSpanSlots}, {@link #load} and {@link
 * #wasNeverLed}.
 */
final class Routing {
    /** How long the client asks nodes that refuse connections again, because they may be starting. */
    private static final int START_MS = 1_000;

    private static final int RETRY_MS = 100;
    private static final int SERVERS_PER_LOOKUP = 3;
    private static final int MAX_SERVERS = 1_000;

    private static final Logger log = LoggerFactory.getLogger(Routing.class);

    private final KvDispatcher dispatcher;
    /** The configured coordinators or KV servers. */
    private final List<HostPort> seeds;
    /** All KV servers that were ever reported, up to {@link #MAX_SERVERS}. */
    private final Set<HostPort> servers = new LinkedHashSet<>();

    private volatile ClusterMap map = ClusterMap.EMPTY;
    private boolean refreshing;
    private volatile String lastFailure = "no node has replied yet";

    Routing(KvDispatcher dispatcher, List<HostPort> seeds) {
        this.dispatcher = dispatcher;
        this.seeds = seeds;
    }

    /**
     * Loads the first map. Repeats failed lookups, but fails with a {@link KvException} after {@link #START_MS} if no seed accepts
     * a connection.
     */
    CompletableFuture<Void> load() {
        CompletableFuture<Void> loaded = new CompletableFuture<>();
        long start = System.nanoTime();
        dispatcher.engine().run(() -> load(start, loaded));
        return loaded;
    }

    private void load(long startNanos, CompletableFuture<Void> loaded) {
        RoutingLookup.start(dispatcher, shuffled(seeds)).whenComplete((fresh, failure) -> {
            if (fresh != null) {
                replace(fresh);
                loaded.complete(null);
                return;
            }
            lastFailure = String.valueOf(failure.getMessage());
            long triedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            if (failure instanceof RoutingLookup.NoMap none && none.allUnreachable && triedMs >= START_MS) {
                loaded.completeExceptionally(
                        none.hasNoAccess
                                ? new KvException(KvException.NO_ACCESS, "cannot log in: " + lastFailure, false)
                                : new KvException(
                                        KvException.UNREACHABLE,
                                        "cannot reach a coordinator or KV server: " + lastFailure + ". Is it running?",
                                        false));
            } else {
                dispatcher.engine().after(RETRY_MS, () -> load(startNanos, loaded));
            }
        });
    }

    /** Returns why there is no map yet. */
    String lastFailure() {
        return lastFailure;
    }

    /** Looks for a newer map, unless a lookup is in progress. If no node replies, the present map remains. */
    void refresh() {
        if (refreshing) {
            return;
        }
        refreshing = true;
        List<HostPort> nodes = shuffled(coordinators());
        List<HostPort> others = shuffled(servers);
        nodes.addAll(others.subList(0, Math.min(SERVERS_PER_LOOKUP, others.size())));
        RoutingLookup.start(dispatcher, nodes).whenComplete((fresh, failure) -> {
            if (fresh != null) {
                replace(fresh);
            } else {
                log.debug("no node reported where the shards are; keeping the present map", failure);
            }
            // Every failed attempt calls this method. The pause protects the nodes.
            dispatcher.engine().after(RETRY_MS, () -> refreshing = false);
        });
    }

    private List<HostPort> coordinators() {
        return seeds.stream().filter(seed -> !servers.contains(seed)).toList();
    }

    /** Returns the nodes in random order, unreachable ones last. */
    private List<HostPort> shuffled(Collection<HostPort> nodes) {
        List<HostPort> order = new ArrayList<>(nodes);
        Collections.shuffle(order, ThreadLocalRandom.current());
        order.sort((a, b) -> Boolean.compare(
                dispatcher.connections().questions(a).isFailing(),
                dispatcher.connections().questions(b).isFailing()));
        return order;
    }

    private void replace(ClusterMap fresh) {
        for (HostPort server : fresh.servers()) {
            remember(server);
        }
        // A leader named by MOVED is newer than a stale map, unless the leader has failed.
        ClusterMap next = fresh.isStale() ? fresh.completing(map, this::isFailing) : fresh;
        map = next.including(map);
    }

    private void remember(HostPort server) {
        if (servers.size() < MAX_SERVERS) {
            servers.add(server);
        }
    }

    SlotOwners owners() {
        return map.owners();
    }

    /** Returns whether slots can move, and all servers know {@link io.raftkv.protocol.WrongShard}. */
    boolean canSplit() {
        return Feature.SPLITS.isIn(map.level());
    }

    /** Returns whether the servers execute commands and transactions across hash slots. */
    boolean canSpanSlots() {
        return Feature.ONE_KEYSPACE.isIn(map.level());
    }

    /** Returns whether one server has all shards. Threads: any. */
    boolean hasOneServer() {
        return map.servers().size() == 1;
    }

    /** Stores the slots that a WRONGSHARD reply named. */
    void moved(SlotRange slots) {
        map = map.with(slots);
    }

    /** Returns the last known leader of a shard; null if no leader ever registered. */
    @Nullable
    HostPort leader(int shard) {
        return map.shards().get(shard).leader();
    }

    /**
     * Returns a random server to ask for the leader of a shard. Prefers servers that hold the shard, and reachable ones. Null if
     * there is no server but {@code lost}.
     *
     * @param shard -1 for any server
     */
    @Nullable
    HostPort other(int shard, @Nullable HostPort lost) {
        Collection<HostPort> members =
                shard < 0 ? List.of() : map.shards().get(shard).members();
        HostPort found = choose(members, lost, true);
        found = found == null ? choose(servers, lost, true) : found;
        found = found == null ? choose(members, lost, false) : found;
        return found == null ? choose(servers, lost, false) : found;
    }

    private @Nullable HostPort choose(Collection<HostPort> from, @Nullable HostPort lost, boolean reachable) {
        List<HostPort> fit = from.stream()
                .filter(server -> !server.equals(lost) && !(reachable && isFailing(server)))
                .toList();
        return fit.isEmpty() ? null : fit.get(ThreadLocalRandom.current().nextInt(fit.size()));
    }

    /** Stores the leader that a MOVED reply named. */
    void moved(int shard, HostPort leader) {
        remember(leader);
        map = map.withLeader(shard, leader);
    }

    /**
     * Returns whether a shard never had a leader, and therefore has no keys. Only the coordinator's leader can confirm
     * this. If that leader does not reply, the result is false. Blocks, so the loop must not call it.
     */
    boolean wasNeverLed(int shard) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        dispatcher.engine().run(() -> {
            if (map.shards().get(shard).wasLed()) {
                result.complete(false);
                return;
            }
            RoutingLookup.start(dispatcher, shuffled(coordinators())).whenComplete((fresh, failure) -> {
                if (fresh != null) {
                    replace(fresh);
                }
                result.complete(fresh != null
                        && !fresh.isStale()
                        && !fresh.shards().get(shard).wasLed());
            });
        });
        try {
            // A lookup does not end if the client is closed meanwhile.
            CompletableFuture.anyOf(result, dispatcher.closed())
                    .get(dispatcher.config().requestTimeoutMs(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // The next request reports it.
        } catch (ExecutionException | TimeoutException e) {
            log.debug("the coordinator did not report whether shard {} ever had a leader", shard, e);
        }
        return result.getNow(false);
    }

    private boolean isFailing(HostPort server) {
        return dispatcher.connections().commands(server).isFailing();
    }
}
