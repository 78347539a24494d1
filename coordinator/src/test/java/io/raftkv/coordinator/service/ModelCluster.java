package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Inventory;
import io.raftkv.coordinator.state.Node;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The real state machine and planner on virtual time, with modelled KV servers. A shard has a leader while a majority of its voters reach
 * their peers. It follows the map within {@link #MOVE_SECONDS}.
 */
final class ModelCluster {
    static final int SHARDS = 6;
    static final int MOVE_SECONDS = 20;

    static final class Server {
        final String address;
        PlacementSettings placement;
        long id;
        boolean reachesCoordinator = true;
        boolean reachesPeers = true;
        private long session;

        Server(String address, long id, PlacementSettings placement) {
            this.address = address;
            this.id = id;
            this.placement = placement;
        }

        void setUp(boolean isUp) {
            reachesCoordinator = isUp;
            reachesPeers = isUp;
        }
    }

    final ManualLoop loop = new ManualLoop();
    final CoordinatorState state = new CoordinatorState(
            SHARDS, 0, List.of(new Node(1, ":1", 0, FeatureLevel.NEWEST)), CoordinatorState.Observer.NONE);
    final FakeGroup group = new FakeGroup(loop, state);
    final PlanExecutor planner = new PlanExecutor(group, state, new FakePeers());
    final List<Server> servers = new ArrayList<>();
    boolean isCoordinatorCutOff;

    private final Map<Integer, Set<Long>> voters = new TreeMap<>();
    private final int[] movingSeconds = new int[SHARDS];
    private long seconds;
    private long lastId;

    ModelCluster() {
        planner.leading(true);
    }

    RespValue apply(Command command) {
        return state.apply(new EntryInfo(1, loop.wallClockMs(), loop.wallClockMs()), CommandCodec.encode(command));
    }

    /** Starts a server. The first one has the port 1. */
    Server start(String zone, boolean isSpare) {
        Server server = new Server("127.0.0.1:" + (servers.size() + 1), ++lastId, new PlacementSettings(zone, isSpare));
        servers.add(server);
        connect(server);
        return server;
    }

    /** Starts servers in these zones as a group, which opens its shards with the next second. */
    RespValue join(int gid, String... zones) {
        List<String> addresses =
                Stream.of(zones).map(zone -> start(zone, false).address).toList();
        return apply(new Command.JoinGroups(new TreeMap<>(Map.of(gid, addresses))));
    }

    void emptyFolder(Server server) {
        disconnect(server);
        server.id = ++lastId;
    }

    Plan plan() {
        return planner.plan();
    }

    List<String> groupOf(int gid) {
        return state.inventory().map().groups().get(gid);
    }

    void run(int count) {
        for (int i = 0; i < count; i++) {
            seconds++;
            loop.advanceMs(1_000);
            servers.forEach(server -> {
                if (talks(server)) {
                    connect(server);
                } else {
                    disconnect(server);
                }
            });
            IntStream.range(0, SHARDS).forEach(this::step);
            planner.tick();
        }
    }

    private boolean talks(Server server) {
        return server.reachesCoordinator && !isCoordinatorCutOff;
    }

    private void connect(Server server) {
        if (server.session != 0) {
            return;
        } else if (apply(new Command.BindServer(server.address, server.id, FeatureLevel.NEWEST))
                .isError()) {
            planner.add(
                    new ServerReport(server.id, HostPort.parse(server.address), server.placement.zone(), List.of()));
            return;
        }
        assertThat(apply(new Command.DescribeServer(server.id, server.placement)))
                .isEqualTo(RespValue.ok());
        server.session = apply(new Command.OpenSession(ShardRouting.SERVICE, 2_000))
                .asList()
                .get(0)
                .asLong();
        assertThat(apply(new Command.JoinMember(server.session, 0, Bytes.utf8(server.address))))
                .isEqualTo(RespValue.ok());
    }

    private void disconnect(Server server) {
        if (server.session != 0) {
            apply(new Command.ExpireSessions(List.of(server.session)));
            server.session = 0;
        }
    }

    private List<Server> reachable(Set<Long> ids) {
        return servers.stream()
                .filter(server -> server.reachesPeers && ids.contains(server.id))
                .toList();
    }

    private void step(int shard) {
        Inventory cluster = state.inventory();
        Set<Long> wanted = cluster.group(cluster.map().gids().get(shard)).stream()
                .map(Inventory.Server::id)
                .collect(Collectors.toSet());
        if (!voters.containsKey(shard)) {
            assertThat(apply(new Command.Activate(shard)).isError()).isFalse();
            voters.put(shard, wanted);
        }
        Set<Long> present = voters.get(shard);
        List<Server> up = reachable(present);
        if (2 * up.size() <= present.size()) {
            return;
        }
        Set<Long> added = new TreeSet<>(wanted);
        added.removeAll(present);
        movingSeconds[shard] = added.isEmpty() || reachable(added).size() < added.size() ? 0 : movingSeconds[shard] + 1;
        if (movingSeconds[shard] >= MOVE_SECONDS && 2 * reachable(wanted).size() > wanted.size()) {
            voters.put(shard, wanted);
        }
        Server leader = up.get(shard % up.size());
        if (talks(leader) && seconds % 2 == 0) {
            added.addAll(present);
            List<Long> replying =
                    reachable(added).stream().map(server -> server.id).toList();
            ServerReport report = new ServerReport(
                    leader.id,
                    HostPort.parse(leader.address),
                    "",
                    List.of(new ServerReport.Shard(shard, seconds, replying)));
            planner.add(ServerReport.parse(report.format()));
            SortedMap<Long, Long> replicas = new TreeMap<>();
            voters.get(shard).forEach(id -> replicas.put(id, 1L));
            apply(new Command.PlaceShard(
                    new Placement(shard, 1, seconds, cluster.map().version(), replicas, new TreeMap<>())));
        }
    }

    /** Returns whether each shard has all its voters. */
    boolean isWhole() {
        return voters.values().stream().allMatch(ids -> reachable(ids).size() == ids.size());
    }
}
