package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.NodeAddress;
import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.bootstrap.Bootstrap;
import io.raftkv.coordinator.bootstrap.Cluster;
import io.raftkv.coordinator.bootstrap.ClusterPlan;
import io.raftkv.coordinator.bootstrap.MemberList;
import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.bootstrap.NodeFiles;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorMembers;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Inventory;
import io.raftkv.coordinator.state.Node;
import io.raftkv.protocol.ClusterNode;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.memory.MemoryDisk;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Processes of {@code raftkv node} on virtual time. The founding, the state machine and the planners are real. Raft is modelled: a group works
 * while a majority of its voters run with their folders.
 */
final class ModelNodes {
    static final int SHARDS = 4;

    private static final int MOVE_SECONDS = 3;
    private static final ClusterPlan PLAN = new ClusterPlan(SHARDS, 0, DatabaseLayout.TOGETHER);

    final class Machine {
        final NodeAddress address;
        final PlacementSettings placement;
        /** What its command line lets it found; empty if it only joins. */
        List<String> founders;

        /** Whether its folder says that it belongs to a cluster. */
        boolean isMember;

        private MemoryDisk disk;
        private long serverId;
        private long nodeId;
        private long session;
        private Bootstrap running;

        private Machine(int number, List<String> founders, PlacementSettings placement) {
            this.address = addressOf(number);
            this.founders = founders;
            this.placement = placement;
            empty();
        }

        boolean isUp() {
            return running != null;
        }

        void start() throws IOException {
            List<String> members = isMember ? List.of() : founders;
            running = new Bootstrap(
                    new Node(nodeId, address.coordinator().toString(), 0, FeatureLevel.NEWEST),
                    new Bootstrap.Settings("c", members.size(), PLAN, members, true),
                    new NodeFiles(disk),
                    () -> new UUID(random.nextLong(), random.nextLong()));
        }

        void kill() {
            running = null;
        }

        void empty() {
            kill();
            isMember = false;
            serverId = random.nextLong(1, Long.MAX_VALUE);
            emptyCoordinator();
        }

        private void emptyCoordinator() {
            disk = new MemoryDisk();
            nodeId = random.nextLong(1, Long.MAX_VALUE);
        }

        @Override
        public String toString() {
            return address.toString();
        }
    }

    final List<Machine> machines = new ArrayList<>();
    /** All that were ever founded. */
    final Set<UUID> clusters = new HashSet<>();

    /** The part of the announcements that are lost. */
    double loss;

    /** Whether the coordinator hears nothing of the shards. Their leaders may then follow any earlier map. */
    boolean areShardsSilent;

    private final Random random;
    private final ManualLoop loop = new ManualLoop();
    private final FakePeers peers = new FakePeers();
    private final Map<Integer, Set<Long>> voters = new TreeMap<>();
    private final int[] movingSeconds = new int[SHARDS];
    private CoordinatorState state;
    private PlanExecutor planner;
    private long seconds;

    ModelNodes(long seed) {
        random = new Random(seed);
    }

    static NodeAddress addressOf(int number) {
        return NodeAddress.parse("10.0.0." + number + ":7379");
    }

    /** Adds a machine that is not started. The first one has the number 1. */
    Machine add(PlacementSettings placement, int... founders) {
        List<String> addresses = IntStream.of(founders)
                .mapToObj(number -> addressOf(number).coordinator().toString())
                .toList();
        Machine machine = new Machine(machines.size() + 1, addresses, placement);
        machines.add(machine);
        return machine;
    }

    CoordinatorState state() {
        return state;
    }

    Plan plan() {
        return planner.plan();
    }

    List<ClusterNode> nodes() {
        return state == null ? List.of() : planner.nodes().asList(ClusterNode::of);
    }

    RespValue apply(Command command) {
        return state.apply(new EntryInfo(1, loop.wallClockMs(), loop.wallClockMs()), CommandCodec.encode(command));
    }

    void run(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            seconds++;
            loop.advanceMs(1_000);
            announce();
            if (state != null && hasMajority(members().members())) {
                followMembers();
                connect();
                IntStream.range(0, areShardsSilent ? 0 : SHARDS).forEach(this::step);
                planner.tick();
            }
        }
    }

    private List<Machine> up() {
        return machines.stream().filter(Machine::isUp).toList();
    }

    private CoordinatorMembers members() {
        return state.coordinatorMembers();
    }

    private void announce() throws IOException {
        for (Machine to : up()) {
            to.running.advance(loop.nowNanos());
            for (Machine from : up()) {
                if (random.nextDouble() >= loss) {
                    to.running.receive(
                            NodeAnnouncement.decode(from.running.announcement().encode()), loop.nowNanos());
                }
            }
            Cluster cluster = to.running.cluster();
            if (cluster != null && clusters.add(cluster.id()) && state == null) {
                state = new CoordinatorState(SHARDS, 0, cluster.nodes(), CoordinatorState.Observer.NONE);
                planner = new PlanExecutor(new FakeGroup(loop, state), state, peers);
                planner.leading(true);
            }
        }
        peers.reachable.clear();
        peers.announcements.clear();
        for (Machine machine : up()) {
            peers.reachable.add(machine.nodeId);
            peers.announcements.add(machine.running.announcement());
        }
    }

    private boolean works(Node node) {
        return up().stream().anyMatch(machine -> machine.nodeId == node.id() && machine.running.cluster() != null);
    }

    private boolean hasMajority(List<Node> nodes) {
        return 2 * nodes.stream().filter(this::works).count() > nodes.size();
    }

    private void followMembers() throws IOException {
        CoordinatorMembers.Change change = members().change();
        if (change != null
                && hasMajority(members().target())
                && (change.cancelled() || change.joins() == null || works(change.joins()))) {
            apply(new Command.CompleteNodeChange(
                    change.version(), members().target().stream().map(Node::id).toList()));
        }
        for (Machine machine : up()) {
            if (members().hasLeft(machine.nodeId)) {
                machine.emptyCoordinator();
                machine.start();
            } else if (machine.running.cluster() != null) {
                machine.running.updateMembers(MemberList.of(members()));
            }
        }
    }

    private void connect() {
        for (Machine machine : machines) {
            if (machine.session != 0 && (!machine.isUp() || !machine.isMember)) {
                apply(new Command.ExpireSessions(List.of(machine.session)));
                machine.session = 0;
            }
            if (machine.isUp() && machine.session == 0) {
                bind(machine);
            }
        }
    }

    private void bind(Machine machine) {
        String address = machine.address.toString();
        if (apply(new Command.BindNode(new Command.BindServer(address, machine.serverId, FeatureLevel.NEWEST)))
                .isError()) {
            planner.add(
                    new ServerReport(machine.serverId, machine.address.server(), machine.placement.zone(), List.of()));
            return;
        }
        machine.isMember = true;
        assertThat(apply(new Command.DescribeServer(machine.serverId, machine.placement)))
                .isEqualTo(RespValue.ok());
        machine.session = apply(new Command.OpenSession(ShardRouting.SERVICE, 2_000))
                .asList()
                .get(0)
                .asLong();
        assertThat(apply(new Command.JoinMember(machine.session, 0, Bytes.utf8(address))))
                .isEqualTo(RespValue.ok());
    }

    private List<Machine> running(Set<Long> ids) {
        return up().stream().filter(machine -> ids.contains(machine.serverId)).toList();
    }

    private void step(int shard) {
        Inventory cluster = state.inventory();
        Set<Long> wanted = cluster.group(cluster.map().gids().get(shard)).stream()
                .map(Inventory.Server::id)
                .collect(Collectors.toSet());
        if (!voters.containsKey(shard) && !apply(new Command.Activate(shard)).isError()) {
            voters.put(shard, wanted);
        }
        Set<Long> present = voters.getOrDefault(shard, Set.of());
        List<Machine> up = running(present);
        if (2 * up.size() <= present.size()) {
            return;
        }
        Set<Long> all = new TreeSet<>(wanted);
        all.removeAll(present);
        boolean moves = !wanted.equals(present) && running(all).size() == all.size();
        movingSeconds[shard] = moves ? movingSeconds[shard] + 1 : 0;
        if (movingSeconds[shard] >= MOVE_SECONDS && 2 * running(wanted).size() > wanted.size()) {
            voters.put(shard, wanted);
            place(shard, cluster.map().version());
        }
        all.addAll(present);
        List<Long> replying =
                running(all).stream().map(machine -> machine.serverId).toList();
        long reached = wanted.equals(voters.get(shard)) ? cluster.map().version() : 0;
        planner.add(new ServerReport(
                up.get(0).serverId,
                up.get(0).address.server(),
                "",
                List.of(new ServerReport.Shard(shard, seconds, replying, null, reached))));
    }

    private void place(int shard, long mapVersion) {
        SortedMap<Long, Long> replicas = new TreeMap<>();
        voters.get(shard).forEach(id -> replicas.put(id, 1L));
        assertThat(apply(new Command.PlaceShard(
                        new Placement(shard, 1, seconds, mapVersion, replicas, new TreeMap<>()))))
                .isEqualTo(RespValue.ok());
    }

    /** Returns whether each shard and the coordinator have three voters, which all run. */
    boolean isWhole() {
        return voters.size() == SHARDS
                && voters.values().stream()
                        .allMatch(ids -> ids.size() == 3 && running(ids).size() == 3)
                && members().change() == null
                && members().members().size() == 3
                && members().members().stream().allMatch(this::works);
    }
}
