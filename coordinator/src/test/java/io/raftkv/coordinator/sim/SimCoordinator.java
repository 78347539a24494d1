package io.raftkv.coordinator.sim;

import io.raftkv.access.ProcessSecurity;
import io.raftkv.access.Users;
import io.raftkv.coordinator.service.ClientCommands;
import io.raftkv.coordinator.service.ClientService;
import io.raftkv.coordinator.service.FakePeers;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.driver.RaftNode;
import io.raftkv.raft.driver.RaftNodeOptions;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.world.FaultyDisk;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimProcess;
import io.raftkv.raft.sim.world.SimThread;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import io.raftkv.resp.CommandGate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** A coordinator node from its start to its end: the real Raft node, state and commands, without JGroups and sockets. */
final class SimCoordinator {
    static final int NODES = 3;

    final Machine machine;
    /** Counts how often all folders were emptied. */
    final int cluster;

    final CoordinatorState state;
    final ClientService service;
    final ClientCommands commands;
    final FaultyDisk disk;
    final List<SimConnection> connections = new ArrayList<>();

    private final SimThread log;

    /**
     * @param frames carries those of Raft
     * @param requests carries those to the leader
     */
    SimCoordinator(SimWorld world, int id, int cluster, SimDisk disk, SimNetwork frames, SimNetwork requests) {
        this.cluster = cluster;
        machine = new Machine(world, "node" + id);
        this.disk = new FaultyDisk(world, machine.process, disk, 2e6, () -> {});
        log = new SimThread(world, machine.process, "log");
        Transport toLeader = requests.attach(machine.process, id);
        service = new ClientService(
                machine.loop,
                id,
                world.random.nextLong(),
                new FakePeers(),
                (node, frame) -> toLeader.send(node, Lane.CONTROL, frame),
                new Ledger(1 << 30));
        toLeader.start(Machine.proxy(Transport.Receiver.class, (name, args) -> {
            if (name.equals("received")) {
                machine.loop.execute(() -> service.received((long) args[0], (ByteBuffer) args[1]));
            }
            return null;
        }));
        List<Node> founders = IntStream.rangeClosed(1, NODES)
                .mapToObj(node -> new Node(node, address(node), 0, FeatureLevel.NEWEST))
                .toList();
        state = new CoordinatorState(4, 0, founders, new CoordinatorState.Observer() {
            @Override
            public void eventsAdded(String name) {
                service.eventsAdded(name);
            }

            @Override
            public void commandFailed(RuntimeException why) {
                throw world.failure("a command failed: " + why);
            }
        });
        commands = new ClientCommands(
                service, () -> null, 2_000, new ProcessSecurity(null, null, new Users(), true), CommandGate.OPEN);
        SessionMachine sessions = new SessionMachine(state, state.resultCodec());
        RaftGroup group = open(id, frames.attach(machine.process, id), sessions);
        machine.loop.execute(() -> service.open(group, state, sessions, Runnable::run, () -> {}));
    }

    static String address(int node) {
        return "10.0.0.1:" + node;
    }

    private RaftGroup open(int id, Transport transport, SessionMachine sessions) {
        SimWorld world = machine.world;
        SimProcess process = machine.process;
        List<ReplicaId> voters = LongStream.rangeClosed(1, NODES)
                .mapToObj(node -> new ReplicaId(node, 1))
                .toList();
        try {
            RaftNode node = RaftNode.open(new RaftNodeOptions(
                    id,
                    "cluster " + cluster,
                    disk,
                    List.of(machine.loop),
                    log,
                    new SimThread(world, process, "background"),
                    new SimThread(world, process, "read"),
                    new SimThread(world, process, "files"),
                    transport,
                    new RaftOptions().with(options -> {
                        options.segmentBytes = 256 << 10;
                        options.stagingBytes = 4 << 10;
                        options.preallocateBytes = 16 << 10;
                        options.reserveBytes = 32 << 10;
                        options.snapshotThresholdBytes = 32 << 10;
                    }),
                    RaftNodeOptions.OnDamage.RECOVER,
                    false,
                    world.random.nextLong(),
                    RaftObserver.NONE,
                    RaftMetrics.NONE,
                    () -> MemoryState.FREE,
                    MemoryLender.UNLIMITED,
                    (group, replica) -> {},
                    failure -> world.failure(process + " stopped: " + failure)));
            return node.openGroup(1, voters.get(id - 1), Configuration.of(voters), sessions);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns whether this node is paused, or waits for its disk. */
    boolean isDelayed() {
        return machine.isPaused() || log.isBusy();
    }

    void kill() {
        machine.process.kill();
        List.copyOf(connections).forEach(SimConnection::closeFromServer);
    }
}
