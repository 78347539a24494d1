package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Refusal;
import io.raftkv.coordinator.state.ServiceSession;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.pace.Rounds;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the clients of one node, from its start until it is closed, and carries out the duties of the leader while the node
 * leads. While the node founds a cluster, requests wait.
 *
 * <p>Threads: the loop of the Raft group, except where said otherwise.
 */
public final class ClientService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClientService.class);
    /** Longer than any client repeats a request; in log time. */
    private static final long REQUEST_CLIENT_TTL_MS = 120_000;

    private static final long RETRY_NANOS = 200_000_000L;

    final ClientRequests requests;
    final Heartbeats heartbeats;
    final EventSubscriptions events = new EventSubscriptions();
    final NodeListSubscribers nodeList = new NodeListSubscribers();

    private final EventLoop loop;
    private final long self;
    private final long random;
    private final DiscoveredPeers peers;
    private final Sender sender;
    private final StateMemory memory;
    private final Rounds ticks;
    private final NodeChangePlanner nodeChanges;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private volatile @Nullable Opened opened;
    private volatile long leader;
    private volatile @Nullable String rejection;
    private boolean closed;

    /** Sends a frame to another node, which passes it to {@link #received}; a frame may be lost. */
    public interface Sender {
        void send(long node, ByteBuffer frame);
    }

    /** The objects that exist once the node belongs to a cluster. */
    private record Opened(
            CoordinatorState state,
            SessionExpiry requestClients,
            SessionExpirer sessions,
            MembersReconciler members,
            UpgradeFinisher upgrades,
            PlanExecutor planner,
            LeaderRequests leaderRequests,
            CommitNotices commits) {}

    /**
     * @param self the id of this node
     * @param random a random number: different for each node, and after each restart
     */
    public ClientService(EventLoop loop, long self, long random, DiscoveredPeers peers, Sender sender, Ledger ledger) {
        this.loop = loop;
        this.self = self;
        this.random = random;
        this.peers = peers;
        this.sender = sender;
        ticks = new Rounds(loop, ListeningClock.TICK_NANOS, this::tick);
        memory = new StateMemory(ledger);
        requests = new ClientRequests(loop, random, peers::whyNoLeader, memory);
        heartbeats = new Heartbeats(
                loop,
                (sessions, done) ->
                        requests.askWithoutLimit(call -> leaderRequests().heartbeats(sessions, call), done));
        nodeChanges = new NodeChangePlanner(peers);
    }

    private LeaderRequests leaderRequests() {
        return Objects.requireNonNull(opened, "the leader was asked before the group was opened")
                .leaderRequests();
    }

    /**
     * Serves clients from now on: the node belongs to a cluster.
     *
     * @param machine wraps {@code state}
     * @param afterClients runs a task on the group's loop, behind the requests that the clients of this node have sent
     * @param onRemoved called when the node has left the cluster, perhaps more than once
     */
    public void open(
            RaftGroup group,
            CoordinatorState state,
            SessionMachine machine,
            Executor afterClients,
            Runnable onRemoved) {
        SessionExpirer sessions = new SessionExpirer(group, state, afterClients);
        MembersReconciler members = new MembersReconciler(group, state, peers);
        UpgradeFinisher upgrades = new UpgradeFinisher(group, state);
        PlanExecutor planner = new PlanExecutor(group, state, peers);
        LeaderRequests leaderRequests = new LeaderRequests(
                group,
                sender,
                new LeaderRequests.Handler() {
                    @Override
                    public void noteHeartbeats(List<Long> ids) {
                        sessions.noteHeartbeats(ids);
                    }

                    @Override
                    public RespValue endedAmong(List<Long> ids) {
                        return sessions.endedAmong(ids);
                    }

                    @Override
                    public RespValue nodes() {
                        return new NodeReport(group.status(), state.coordinatorMembers(), peers).toReply();
                    }

                    @Override
                    public RespValue report(ServerReport report) {
                        planner.add(report);
                        return RespValue.ok();
                    }

                    @Override
                    public RespValue plan() {
                        return planner.plan().toReply();
                    }

                    @Override
                    public RespValue fit(Command command) {
                        return planner.fit(command);
                    }

                    @Override
                    public RespValue nodeList() {
                        return planner.nodes();
                    }
                },
                random);
        SessionExpiry requestClients = SessionExpiry.start(group, machine, REQUEST_CLIENT_TTL_MS);
        Opened parts = new Opened(
                state, requestClients, sessions, members, upgrades, planner, leaderRequests, new CommitNotices(group));
        opened = parts;
        events.open(state);
        requests.open(group, state);
        group.setListener(new LeaderListener(onRemoved));
        // The listener receives no event for a leader that was elected earlier.
        GroupStatus status = group.status();
        if (status.leader() != null && !group.isLeader()) {
            leaderChanged(status.leader(), status.term(), false);
        }
        state.onChange(ticks::wake);
        ticks.start();
    }

    /** Returns the pause until the next tick. */
    private long tick() {
        Opened parts = Objects.requireNonNull(opened);
        Guard.run("the expiry of sessions", parts.sessions()::tick);
        Guard.run("a change of the coordinator's nodes", parts.members()::tick);
        Guard.run("the end of an upgrade", parts.upgrades()::tick);
        Guard.run("the planner", parts.planner()::tick);
        Guard.run("the count of memory", () -> memory.count(parts.state().size()));
        return parts.members().isBusy()
                ? ListeningClock.TICK_NANOS
                : Math.min(parts.sessions().pauseNanos(), parts.planner().pauseNanos());
    }

    private final class LeaderListener implements RaftGroup.GroupListener {
        private final Runnable onRemoved;

        LeaderListener(Runnable onRemoved) {
            this.onRemoved = onRemoved;
        }

        @Override
        public void leaderChanged(@Nullable ReplicaId replica, long term, boolean isReady) {
            ClientService.this.leaderChanged(replica, term, isReady);
        }

        @Override
        public void removed(long configurationIndex) {
            onRemoved.run();
        }

        @Override
        public void failed(GroupFailure why) {
            ClientService.this.leaderChanged(null, 0, false);
            LOG.error("this node serves no clients until it is restarted: {}", why);
            reject("this coordinator failed, ask another one: " + why);
        }
    }

    private void leaderChanged(@Nullable ReplicaId replica, long term, boolean isReady) {
        boolean leads = replica != null && replica.server() == self && isReady;
        if (opened != null) {
            opened.sessions().leading(leads);
            opened.members().leading(leads);
            opened.upgrades().leading(leads);
            opened.planner().leading(leads);
            opened.leaderRequests().leaderChanged();
            ticks.wake();
        }
        long before = leader;
        leader = replica == null || (replica.server() == self && !isReady) ? 0 : replica.server();
        if (leader == self && before != self) {
            LOG.info("this coordinator node is now the leader, in term {}", term);
        } else if (leader != self && before == self) {
            LOG.info("this coordinator node lost the leadership, in term {}", term);
        } else if (leader != 0 && leader != before) {
            LOG.info("the leader of the coordinator is now {}, in term {}", peers.addressOf(leader), term);
        }
        if (leader != 0) {
            requests.retry();
            ready.complete(null);
        }
    }

    /** Completed when there was a leader for the first time. Threads: any. */
    public CompletableFuture<Void> ready() {
        return ready;
    }

    /** Returns whether this node leads and serves requests. Threads: any. */
    public boolean leads() {
        return leader == self;
    }

    /** Returns the id of the leader, or 0 while no leader serves requests. Threads: any. */
    public long leader() {
        return leader;
    }

    /** Returns when the last complete backup began, in ms since 1970; 0 if this node knows none. Threads: any. */
    public long lastBackupMs() {
        Opened present = opened;
        return present == null ? 0 : present.state().lastBackupMs();
    }

    /** Returns the number of spare servers that are up. Threads: any. */
    public long spareServers() {
        return figures().spares();
    }

    /** Returns when a dead server was last replaced, in ms since 1970; 0 if this node knows of none. Threads: any. */
    public long lastReplacementMs() {
        return figures().lastActionMs();
    }

    private PlanExecutor.Figures figures() {
        Opened present = opened;
        return present == null ? PlanExecutor.Figures.NONE : present.planner().figures();
    }

    /** Takes a frame of another node. */
    public void received(long node, ByteBuffer frame) {
        if (opened != null) {
            opened.leaderRequests().received(node, frame);
        }
    }

    /** Pushes new events of a service to its sessions. */
    public void eventsAdded(String service) {
        Guard.run("the events of a service", () -> events.eventsAdded(service));
        if (opened != null && leads()) {
            opened.commits().eventsCommitted(opened.state().lists().endsWithSlotWrite(service));
        }
    }

    /** Replaces the addresses of the coordinator's nodes, and pushes them to the clients that watch them. */
    public void updateNodes(List<String> addresses) {
        nodeList.update(addresses);
    }

    /** Rejects new and pending requests with the error {@code NOLEADER} and this text; null ends that. */
    public void reject(@Nullable String why) {
        rejection = why;
        if (why != null) {
            requests.endAll(why);
        }
    }

    /** Returns why this node rejects requests; null if it serves them. Threads: any. */
    public @Nullable String rejection() {
        return rejection;
    }

    /**
     * Changes the coordinator's nodes, see {@link NodeChangePlanner#plan}.
     *
     * <p>A refusal also passes through the log. The request may be a repetition, whose plan fails only because the first execution
     * has changed the nodes. The log recognizes the repetition, and returns the first result instead of the refusal.
     *
     * @param done called once, with the version of the change or an error
     */
    void changeNodes(@Nullable RequestId id, String joins, String leaves, Consumer<RespValue> done) {
        // The read brings the state of this node up to date.
        requests.read(state -> RespValue.ok(), read -> {
            if (read.isError() || opened == null) {
                done.accept(read);
                return;
            }
            Command command;
            try {
                command = nodeChanges.plan(opened.state().coordinatorMembers(), joins, leaves);
            } catch (Refusal refusal) {
                command = new Command.Refuse(refusal.text());
            }
            requests.write(id, command, done);
        });
    }

    /**
     * Executes a command that moves shards, unless the leader has reports by which they do not fit. The refusal passes through the log, as in
     * {@link #changeNodes}.
     */
    void moveShards(@Nullable RequestId id, Command command, Consumer<RespValue> done) {
        requests.ask(
                call -> {
                    if (opened != null
                            && Feature.ROOM_FOR_REPLICAS.isIn(opened.state().level())) {
                        leaderRequests().fit(command, call);
                    } else {
                        call.succeeded(RespValue.ok()); // A leader of an earlier release would not reply.
                    }
                },
                verdict -> {
                    if (!(verdict instanceof RespValue.Error error)) {
                        requests.write(id, command, done);
                    } else if (error.code().equals("REFUSED")) {
                        requests.write(id, new Command.Refuse(error.message()), done);
                    } else {
                        done.accept(error);
                    }
                });
    }

    /** Requests a description of the nodes from the leader. */
    void describeNodes(Consumer<RespValue> done) {
        requests.ask(call -> leaderRequests().nodes(call), done);
    }

    /** Requests the processes of {@code raftkv node} from the leader, unless that may have an earlier release. */
    void listNodes(Consumer<RespValue> done) {
        requests.read(state -> RespValue.integer(state.coordinatorMembers().lowestLevel()), level -> {
            if (level.isError()) {
                done.accept(level);
            } else if (Feature.CONFIRMED_RETIREMENTS.isIn(level.asInt())) {
                requests.ask(call -> leaderRequests().nodeList(call), done);
            } else {
                requests.read(state -> state.nodes(shard -> 0), done);
            }
        });
    }

    /** Passes the report of a KV server to the leader. */
    void report(ServerReport report, Consumer<RespValue> done) {
        askPlanner(call -> leaderRequests().report(report, call), done);
    }

    /** Requests the plan from the leader. */
    void plan(Consumer<RespValue> done) {
        askPlanner(call -> leaderRequests().plan(call), done);
    }

    /** A leader of an earlier release would not reply. */
    private void askPlanner(Consumer<Completion> request, Consumer<RespValue> done) {
        requests.read(state -> RespValue.integer(state.level()), level -> {
            if (level.isError()) {
                done.accept(level);
            } else if (!Feature.ZONES.isIn(level.asInt())) {
                done.accept(ClientRequests.needsLevel(Feature.ZONES, level.asInt()));
            } else {
                requests.ask(request, done);
            }
        });
    }

    /** Runs a task once, as soon as this node has applied everything that was committed before this call. */
    public void whenCurrent(Runnable task) {
        requests.read(state -> RespValue.ok(), reply -> {
            if (!reply.isError()) {
                task.run();
            } else if (!closed) {
                loop.schedule(RETRY_NANOS, () -> whenCurrent(task));
            }
        });
    }

    /** Returns whether a session belongs to the service of the KV servers. */
    boolean isOfServers(long session) {
        ServiceSession found = opened == null ? null : opened.state().session(session);
        return found != null && found.service().equals(ShardRouting.SERVICE);
    }

    /** Returns where a new cluster begins to number its sessions. Threads: any. */
    long firstSessionId() {
        return new SplittableRandom(random).nextLong(Command.StartSession.MIN_ID, Command.StartSession.MAX_ID);
    }

    EventLoop loop() {
        return loop;
    }

    /** Ends all pending requests with an error. */
    @Override
    public void close() {
        closed = true;
        ticks.close();
        if (opened != null) {
            opened.requestClients().close();
        }
        requests.endAll("this node is being shut down");
    }
}
