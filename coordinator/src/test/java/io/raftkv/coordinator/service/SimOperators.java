package io.raftkv.coordinator.service;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.coordinator.bootstrap.Cluster;
import io.raftkv.coordinator.bootstrap.ClusterPlan;
import io.raftkv.coordinator.bootstrap.MemberList;
import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.state.CoordinatorMembers;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.Embedder;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;

/**
 * Simulates the nodes of a coordinator, with a {@link ClientService} for each replica, and operators that change the nodes. The nodes
 * receive announcements late or never, and requests between them can be lost.
 */
final class SimOperators implements Embedder<SessionMachine> {
    private static final double LOST = 0.05;

    /** Counts the outcomes of requests in all runs. */
    static final class Counts {
        final AtomicLong accepted = new AtomicLong();
        final AtomicLong refused = new AtomicLong();
        final AtomicLong cancelled = new AtomicLong();
        final AtomicLong joined = new AtomicLong();
        final AtomicLong left = new AtomicLong();
        final AtomicLong moved = new AtomicLong();

        @Override
        public String toString() {
            return accepted + " changes were accepted, " + cancelled + " of them cancelled another change, and "
                    + refused
                    + " refused; in the end " + joined + " nodes had joined, " + left + " had left and " + moved
                    + " were at another address";
        }
    }

    private final int shards;
    private final Counts counts;
    private final Function<SessionMachine, CoordinatorState> stateOf;
    private final List<Node> founders = new ArrayList<>();
    private final List<Long> servers = new ArrayList<>();
    /** The newest process of each server, by group. */
    private final Map<Long, Map<Long, SimNode>> nodes = new HashMap<>();
    /** The members at the end of the run, by group. */
    private final Map<Long, SortedSet<Long>> targets = new HashMap<>();

    private RandomGenerator random;
    private Cluster cluster;

    SimOperators(int shards, Counts counts, Function<SessionMachine, CoordinatorState> stateOf) {
        this.stateOf = stateOf;
        this.shards = shards;
        this.counts = counts;
    }

    @Override
    public void begins(int serverCount, int founderCount, RandomGenerator chance) {
        random = chance;
        LongStream.rangeClosed(1, serverCount).forEach(servers::add);
        servers.stream().limit(founderCount).forEach(id -> founders.add(node(id, 0)));
        cluster = new Cluster(
                new UUID(1, 1), "simulation", new ClusterPlan(shards, 0, DatabaseLayout.TOGETHER), founders);
    }

    Collection<Node> founders() {
        return founders;
    }

    /** @param place a restarted node can have another address */
    private static Node node(long id, int place) {
        return new Node(id, "10.0." + place + "." + id + ":50000", 0);
    }

    @Override
    public MemberControl opened(RaftGroup group, SessionMachine machine) {
        CoordinatorState state = stateOf.apply(machine);
        SimNode opened = new SimNode(group, state);
        nodes.computeIfAbsent(group.id(), id -> new HashMap<>()).put(opened.self.id(), opened);
        opened.service.open(group, state, machine, Runnable::run, () -> opened.service.reject("this node was removed"));
        return opened;
    }

    private boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    private <T> T any(List<T> some) {
        return some.get(random.nextInt(some.size()));
    }

    private static List<Long> ids(List<Node> nodes) {
        return nodes.stream().map(Node::id).toList();
    }

    /** A node until its process ends. */
    private final class SimNode implements MemberControl, DiscoveredPeers {
        private final RaftGroup group;
        private final CoordinatorState state;
        private final Node self;
        private final ClientService service;

        SimNode(RaftGroup group, CoordinatorState state) {
            this.group = group;
            this.state = state;
            self = node(group.self().server(), chance(0.25) ? 1 : 0);
            service = new ClientService(
                    group.loop(), self.id(), random.nextLong(), this, this::send, new Ledger(1 << 30));
        }

        // ---- operators

        @Override
        public void changeSome() {
            List<Long> members = ids(state.coordinatorMembers().members());
            List<Long> fresh = fresh();
            boolean mayGrow = !fresh.isEmpty() && members.size() < 5;
            if (state.coordinatorMembers().change() != null && chance(0.5)) {
                abortChange();
                return;
            }
            switch (random.nextInt(10)) {
                case 0, 1, 2, 3 -> request(fresh.isEmpty() ? "" : called(any(fresh)), called(any(members)));
                case 4, 5, 6 -> request(mayGrow ? called(any(fresh)) : "", mayGrow ? "" : called(any(members)));
                case 7, 8 -> request("", called(any(members)));
                default -> request(called(any(servers)), chance(0.5) ? "" : called(any(servers)));
            }
        }

        /** Returns the servers that were never members, as this node knows them. */
        private List<Long> fresh() {
            CoordinatorMembers nodes = state.coordinatorMembers();
            return servers.stream()
                    .filter(id -> nodes.node(id) == null && !nodes.hasLeft(id))
                    .toList();
        }

        private String called(long id) {
            SimNode life = nodes.get(group.id()).get(id);
            return life == null || chance(0.5) ? Long.toHexString(id) : life.self.address();
        }

        @Override
        public void abortChange() {
            CoordinatorMembers.Change change = state.coordinatorMembers().change();
            if (change == null || change.cancelled()) {
                return;
            }
            Consumer<RespValue> done = answer -> counts.cancelled.addAndGet(answer.isError() ? 0 : 1);
            Node joins = change.joins();
            if (joins != null) {
                ask("", Long.toHexString(joins.id()), done);
            } else {
                ask(Long.toHexString(change.leaves()), "", done);
            }
        }

        private void request(String joins, String leaves) {
            ask(joins, leaves, answer -> {});
        }

        private void ask(String joins, String leaves, Consumer<RespValue> done) {
            service.changeNodes(null, joins, leaves, answer -> {
                (answer.isError() ? counts.refused : counts.accepted).incrementAndGet();
                done.accept(answer);
            });
        }

        /** Requests one change after the other until the members are the target. */
        @Override
        public boolean settle() {
            CoordinatorMembers nodes = state.coordinatorMembers();
            if (nodes.change() != null) {
                return false; // The leader completes it.
            }
            SortedSet<Long> members = new TreeSet<>(ids(nodes.members()));
            SortedSet<Long> target = targets.get(group.id());
            if (target == null || target.stream().anyMatch(nodes::hasLeft)) {
                // A late request can remove a node of the target.
                target = chooseTarget(members);
                targets.put(group.id(), target);
            }
            if (!members.equals(target)) {
                SortedSet<Long> missing = new TreeSet<>(target);
                missing.removeAll(members);
                SortedSet<Long> tooMany = new TreeSet<>(members);
                tooMany.removeAll(target);
                request(
                        missing.isEmpty() ? "" : Long.toHexString(missing.first()),
                        tooMany.isEmpty() ? "" : Long.toHexString(tooMany.first()));
                return false;
            }
            return hasExactly(target) && count(nodes);
        }

        private SortedSet<Long> chooseTarget(SortedSet<Long> members) {
            SortedSet<Long> chosen = new TreeSet<>(members);
            List<Long> fresh = fresh();
            if (chosen.size() > 1 && (fresh.isEmpty() || chance(0.5))) {
                chosen.remove(any(List.copyOf(members)));
            }
            if (!fresh.isEmpty()) {
                chosen.add(any(fresh));
            }
            return chosen;
        }

        private boolean hasExactly(SortedSet<Long> target) {
            GroupStatus status = group.status();
            Configuration current = status.configuration();
            return !current.isJoint()
                    && current.members().equals(current.voters())
                    && status.configurationIndex() <= status.commitIndex()
                    && ids(state.coordinatorMembers().members()).equals(List.copyOf(target))
                    && current.voters().stream()
                            .map(replica -> replica.server())
                            .toList()
                            .equals(List.copyOf(target));
        }

        private boolean count(CoordinatorMembers nodes) {
            List<Long> first = ids(founders);
            List<Long> last = ids(nodes.members());
            counts.joined.addAndGet(
                    last.stream().filter(id -> !first.contains(id)).count());
            counts.left.addAndGet(servers.stream().filter(nodes::hasLeft).count());
            counts.moved.addAndGet(nodes.members().stream()
                    .filter(node -> !node.equals(node(node.id(), 0)))
                    .count());
            return true;
        }

        // ---- the network

        @Override
        public Set<Long> reachable() {
            Set<Long> seen = new TreeSet<>(servers);
            if (chance(0.2)) {
                seen.remove(any(servers));
            }
            seen.add(self.id());
            return seen;
        }

        @Override
        public Collection<NodeAnnouncement> announcements() {
            List<NodeAnnouncement> announcements = new ArrayList<>();
            for (SimNode other : nodes.get(group.id()).values()) {
                if (other != this && !chance(LOST)) {
                    announcements.add(other.announcement());
                }
            }
            return announcements;
        }

        private NodeAnnouncement announcement() {
            boolean isMember = state.coordinatorMembers().node(self.id()) != null;
            NodeAnnouncement.Stage stage = isMember ? NodeAnnouncement.Stage.MEMBER : NodeAnnouncement.Stage.NEW;
            return new NodeAnnouncement(
                    self, founders.size(), cluster.plan(), stage, isMember ? cluster : null, MemberList.NONE, "");
        }

        @Override
        public void searchFor(String address) {
            // All nodes are reachable.
        }

        private void send(long node, ByteBuffer frame) {
            SimNode to = nodes.get(group.id()).get(node);
            if (to != null && !chance(LOST)) {
                to.group.loop().execute(() -> to.service.received(self.id(), frame));
            }
        }

        @Override
        public String addressOf(long node) {
            return "node " + node;
        }

        @Override
        public String whyNoLeader() {
            return "no leader is elected yet";
        }
    }
}
