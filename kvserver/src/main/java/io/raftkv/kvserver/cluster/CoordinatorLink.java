package io.raftkv.kvserver.cluster;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.RaftCallBack;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.RaftClientImp;
import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FollowedState;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.ServerReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Connects this server to the coordinator. Each round does everything that is due:
 *
 * <ol>
 *   <li>opens the session, if there is none;
 *   <li>reads the shard map, the slots and the servers, as far as they have changed;
 *   <li>opens the shards of this server, and reports the splits and merges that have ended;
 *   <li>moves the shards that this server leads to the servers that the map names;
 *   <li>registers this server as the leader of its shards.
 * </ol>
 *
 * <p>A round may be repeated at any time. It follows each change, and every 5 s in case an event was lost. While the
 * coordinator is unreachable, this server serves by the last map, and begins no move.
 *
 * <p>Threads: the control thread, which may block; the public methods any.
 */
public final class CoordinatorLink implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorLink.class);

    /** Errors that concern one shard and must not delay the others. */
    private static final Set<String> SHARD_ERRORS =
            Set.of(CoordinatorException.NOT_READY, CoordinatorException.REFUSED, CoordinatorException.NO_SUCH_GROUP);

    private static final String WAITS_FOR = " waits for ";

    private static final int IDLE_ROUND_MS = 5_000;
    private static final int RETRY_MS = 200;
    private static final int MAX_RETRY_MS = 2_000;

    private final ClientConfig config;
    private final ShardTable table;
    private final ClusterFile file;
    private final ClusterUsers users;
    private final ClusterSettings settings;
    private final ServerReporter reporter;
    private final ShardOpener opener;
    private final Consumer<Exception> onFatal;
    private final ScheduledExecutorService control;
    private final AtomicBoolean roundIsDue = new AtomicBoolean();
    private final SlotRegistrar registrar;
    private final SlotUpdates slotUpdates;
    private final Reconciler reconciler;
    private final LeaderBalancer balancer;

    /** Written by the control thread. {@link #close} closes it from another thread, to end blocked calls. */
    private volatile @Nullable RaftClient client;

    private FollowedState followed = FollowedState.NONE;
    private @Nullable ScheduledFuture<?> next;
    private int failures;
    private @Nullable String lastFailure;
    private volatile boolean closed;

    /**
     * @param control one thread, which this link may block; its owner ends it after {@link #close}
     * @param onFatal called once, on the control thread, if this server must stop
     */
    public CoordinatorLink(
            ClientConfig config,
            ShardTable table,
            RoutingSettings routing,
            ClusterFile file,
            ClusterUsers users,
            ClusterSettings settings,
            ServerReporter reporter,
            ShardOpener opener,
            MoveGate.Peers peers,
            ScheduledExecutorService control,
            Consumer<Exception> onFatal) {
        this.config = config;
        this.table = table;
        this.file = file;
        this.users = users;
        this.settings = settings;
        this.reporter = reporter;
        this.opener = opener;
        this.control = control;
        this.onFatal = onFatal;
        this.registrar = new SlotRegistrar(table, () -> closed);
        this.slotUpdates = new SlotUpdates(table);
        this.reconciler = new Reconciler(table, peers, this::roundSoon, () -> submit(() -> again(RETRY_MS)));
        this.balancer = new LeaderBalancer(table, routing);
        table.onLeaderChange(this::leaderChanged);
        table.onSlotsChange(group -> {
            if (MigrationReports.due(table, group) != null) {
                roundSoon();
            }
        });
    }

    /** Reads the last state of the cluster from the data folder. Threads: before {@link #start}. */
    public ClusterState load() throws IOException {
        ClusterState known = file.load();
        users.loaded(known);
        return table.update(unknown -> known);
    }

    /** Starts the rounds and the reports. */
    public void start() {
        roundSoon();
        control.scheduleWithFixedDelay(
                () -> submit(reporter::report),
                ServerReport.INTERVAL_MS,
                ServerReport.INTERVAL_MS,
                TimeUnit.MILLISECONDS);
    }

    /** Registers this server if it has become the leader of a shard, and continues the moves of the shard. */
    private void leaderChanged(ShardGroup group) {
        if (registrar.leaderChanged(group)) {
            submit(this::registerNow);
            roundSoon();
        }
    }

    private void roundSoon() {
        if (roundIsDue.compareAndSet(false, true)) {
            submit(() -> {
                roundIsDue.set(false);
                round();
            });
        }
    }

    private void submit(Runnable task) {
        try {
            control.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException e) {
                    failed(e);
                }
            });
        } catch (RejectedExecutionException e) {
            if (!closed) {
                throw e;
            }
        }
    }

    /** Plans the next round, which replaces the planned one. Threads: the control thread. */
    private void again(int delayMs) {
        if (next != null) {
            next.cancel(false);
        }
        try {
            next = control.schedule(this::roundSoon, delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            if (!closed) {
                throw e;
            }
        }
    }

    private void round() {
        if (closed) {
            return;
        }
        try {
            RaftClient session = session();
            learn(session);
            openShards(session.coordinator());
            reconciler.askWhetherRemoved();
            MigrationReports.send(table, session.coordinator());
            // All three run, even if one of them could not finish.
            boolean inPlace = reconciler.round(true);
            boolean reported = reconciler.reportPlacements(session.coordinator()::place);
            boolean registered = isAllRegistered();
            boolean settled =
                    inPlace && reported && registered && table.waiting().isEmpty();
            failures = 0;
            lastFailure = null;
            again(settled ? IDLE_ROUND_MS : RETRY_MS);
        } catch (CoordinatorException e) {
            if (e.is(CoordinatorException.ADDRESS_BOUND)) {
                addressIsTaken(e);
            } else {
                failed(e);
                reconciler.round(false);
            }
        } catch (IOException e) {
            // Disk errors and cluster id mismatches are not retryable.
            fatal(e);
        }
    }

    /** The planner frees the address if its server stays dead. A spare server waits for that; another one must be started again. */
    private void addressIsTaken(CoordinatorException refusal) {
        table.setAddressTaken(true);
        reporter.claimAddress();
        if (reporter.isSpare()) {
            failed(refusal);
        } else {
            fatal(new IOException("the coordinator refuses this server: " + refusal.getMessage(), refusal));
        }
    }

    /** Logs a retryable failure once and plans another round. */
    private void failed(RuntimeException failure) {
        if (closed) {
            return;
        }
        String text = String.valueOf(failure.getMessage());
        if (failure instanceof CoordinatorException refusal) {
            if (refusal.is(CoordinatorException.SESSION_EXPIRED) || refusal.is(CoordinatorException.CLOSED)) {
                endSession();
            }
            if (!text.equals(lastFailure)) {
                String what = refusal.is(CoordinatorException.REFUSED)
                                || refusal.is(CoordinatorException.ADDRESS_BOUND)
                                || refusal.is(CoordinatorException.NOT_READY)
                        ? "the coordinator refuses this server"
                        : "could not reach the coordinator";
                // A node says itself what it waits for.
                boolean isExpected = reporter.isNode()
                        && !refusal.is(CoordinatorException.REFUSED)
                        && !refusal.is(CoordinatorException.NOT_READY);
                LOG.atLevel(isExpected ? Level.INFO : Level.WARN)
                        .log("{} ({}); serving the known shards and retrying", what, text);
            }
        } else if (!text.equals(lastFailure)) {
            LOG.error("internal error while following the coordinator; serving the known shards and retrying", failure);
        }
        lastFailure = text;
        failures++;
        again(Math.min(MAX_RETRY_MS, RETRY_MS * failures));
    }

    private void fatal(Exception failure) {
        if (!closed) {
            closed = true;
            onFatal.accept(failure);
        }
    }

    private RaftClient session() throws IOException {
        RaftClient current = client;
        if (current != null) {
            return current;
        }
        Events events = new Events();
        RaftClient fresh = new RaftClient(events);
        events.session = fresh;
        client = fresh;
        if (closed) {
            throw new CoordinatorException(CoordinatorException.CLOSED, "this server is closing", false);
        }
        try {
            enter(fresh);
        } catch (IOException | RuntimeException e) {
            endSession();
            throw e;
        }
        LOG.info(
                "{} joined cluster {} as server {}", table.self(), table.state().clusterId(), hex(table.serverId()));
        return fresh;
    }

    private void enter(RaftClient session) throws IOException {
        session.connect(config);
        ClusterInfo info = session.coordinator().info();
        String known = table.state().clusterId();
        if (!known.isEmpty() && !known.equals(info.clusterId())) {
            throw new IOException("the data folder belongs to cluster " + known + ", the coordinator to cluster "
                    + info.clusterId() + " ('" + info.clusterName()
                    + "'); set the right coordinators, or give this server an empty data folder");
        }
        String key = reporter.bind(session.coordinator());
        table.update(state -> state.withClusterKey(key).withDatabases(DatabaseLayout.of(info.databases())));
        table.setAddressTaken(false);

        session.join(0, table.self().toString());
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }

    private void endSession() {
        RaftClient old = client;
        client = null;
        followed = FollowedState.NONE; // A recovery of the coordinator ends all sessions, and may use versions again.
        if (old != null) {
            old.close();
        }
    }

    private void learn(RaftClient session) throws IOException {
        CoordinatorClient coordinator = session.coordinator();
        slotUpdates.readBegins();
        followed = read(coordinator);
        if (!followed.servers().containsKey(table.self().toString())) {
            reporter.bind(coordinator); // This server was replaced while it runs.
            followed = read(coordinator);
        }
        int level = followed.level();
        reporter.describe(coordinator, level);
        ClusterState state = table.update(old -> slotUpdates
                .merge(old.withMap(followed.map()), followed.slots())
                .withServers(followed.servers())
                .withGenesis(followed.genesis())
                .withPlacements(followed.placements())
                .withLevel(level));
        table.setAlive(followed.alive());
        registrar.slotsRead();
        file.save(table);
        settings.learn(coordinator); // The first users admit clients, who must not find a disabled command.
        users.learn(coordinator, level);
        opener.start(state.clusterKey());
    }

    private FollowedState read(CoordinatorClient coordinator) {
        int level = Feature.STATE_VERSIONS.isIn(followed.level()) ? followed.level() : coordinator.level();
        if (Feature.STATE_VERSIONS.isIn(level)) {
            return coordinator.follow(config.service(), followed);
        }
        return new FollowedState(
                List.of(),
                coordinator.query(),
                coordinator.genesis(),
                coordinator.placements(),
                coordinator.servers(),
                coordinator.slots(config.service()),
                coordinator.alive(config.service()),
                level);
    }

    private void openShards(CoordinatorClient coordinator) throws IOException {
        Map<Integer, String> waiting = new TreeMap<>();
        List<Genesis> activated = new ArrayList<>();
        for (int shard = 0; shard < table.shards(); shard++) {
            if (table.group(shard) == null && table.state().genesis().get(shard) == null && isMine(shard)) {
                try {
                    activated.add(coordinator.activate(shard));
                } catch (CoordinatorException e) {
                    if (!SHARD_ERRORS.contains(e.code())) {
                        throw e;
                    }
                    waiting.put(shard, waitingText(e));
                }
            }
        }
        if (!activated.isEmpty()) {
            // Must be durable before the replica can vote: after a restart, the server must know its incarnation.
            table.update(old -> old.withGenesis(activated));
            file.save(table);
        }
        waiting.putAll(openKnown());
        table.setWaiting(waiting);
    }

    /** Removes the number of the shard from {@code NOTREADY shard 3 waits for …}: the status shows the text beside it. */
    private static String waitingText(CoordinatorException refusal) {
        String text = String.valueOf(refusal.getMessage());
        int at = text.indexOf(WAITS_FOR);
        return at < 0
                ? "waiting for the coordinator: " + text
                : "waiting for " + text.substring(at + WAITS_FOR.length());
    }

    /**
     * Opens the shards that have an initial configuration with this server. Threads: the control thread, or before {@link #start}.
     *
     * @return see {@link ShardOpener#open}
     */
    public Map<Integer, String> openKnown() throws IOException {
        List<Genesis> missing = table.state().genesis().values().stream()
                .filter(genesis -> genesis.voters().stream().anyMatch(voter -> voter.server() == table.serverId()))
                .filter(genesis -> table.group(genesis.shard()) == null)
                .toList();
        Map<Integer, String> waiting = opener.open(missing);
        missing.forEach(genesis -> balancer.opened(genesis.shard()));
        balancer.round();
        return waiting;
    }

    private boolean isMine(int shard) {
        return table.state().map().serversOf(shard).stream()
                .anyMatch(address -> HostPort.parse(address).equals(table.self()));
    }

    private void registerNow() {
        if (!closed && !isAllRegistered()) {
            again(RETRY_MS);
        }
    }

    private boolean isAllRegistered() {
        RaftClient session = client;
        return session == null || registrar.registerAll(session::setSlot);
    }

    /** Ends the session, so that the other servers notice at once that this server leaves. Fails the calls that wait. */
    @Override
    public void close() {
        closed = true;
        RaftClient current = client;
        if (current != null) {
            current.close();
        }
    }

    /** Starts a round after each event. Threads: the thread of the client, which must not block. */
    private final class Events implements RaftCallBack {
        private volatile @Nullable RaftClient session;

        @Override
        public void onBecomeLeader(RaftClientImp raftClientImp) {
            throw new IllegalStateException("a KV server never campaigns for the leadership of its service");
        }

        @Override
        public void onSelectLeaderFailed(RaftClientImp raftClientImp) {
            throw new IllegalStateException("a KV server never campaigns for the leadership of its service");
        }

        @Override
        public void onLeaderFailed(int epoch) {
            LOG.debug("service {}: lost the leader of epoch {}", config.service(), epoch);
        }

        @Override
        public void onMemberJoin(int idx, String address) {
            roundSoon();
        }

        @Override
        public void onMemberLeave(String address) {
            roundSoon();
        }

        @Override
        public void onSlotChanged(int idx, @Nullable String info) {
            slotUpdates.changed(idx, info);
        }

        @Override
        public void onShardMapChanged(long version) {
            roundSoon();
        }

        @Override
        public void onLevelChanged(int level) {
            roundSoon();
        }

        @Override
        public void onUsersChanged(long version) {
            users.changed();
        }

        @Override
        public void onConnectionResumed() {
            roundSoon();
        }

        @Override
        public void onSessionLost(String why) {
            LOG.warn("lost the session with the coordinator ({}); opening a new one", why);
            submit(() -> {
                if (client == session) { // A failed call may have replaced the session already.
                    endSession();
                }
            });
            roundSoon();
        }
    }
}
