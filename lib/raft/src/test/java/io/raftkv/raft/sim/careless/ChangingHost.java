package io.raftkv.raft.sim.careless;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.driver.RaftNode;
import io.raftkv.raft.driver.RaftNodeOptions;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimLoop;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimProcess;
import io.raftkv.raft.sim.world.SimThread;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;

/** One process of a server. Its program may differ from that of the last start, and from those of the other servers. */
final class ChangingHost {
    static final String SECOND_CODEC = "codec 2";

    enum Wrapper {
        NONE,
        SESSIONS,
        ADDED_SESSIONS
    }

    record Program(Wrapper wrapper, boolean hasSecondCodec, List<Long> peers) {}

    private static final RaftOptions OPTIONS = CarelessHost.OPTIONS.with(o -> o.snapshotThresholdBytes = 1000);

    final Program program;
    private final Histories histories;
    private final SimProcess process;
    private final Machine machine = new Machine();
    private RaftGroup group;
    private String notOpened;

    ChangingHost(SimWorld world, Histories histories, SimNetwork network, int server, SimDisk disk, Program program)
            throws IOException {
        this.program = program;
        this.histories = histories;
        this.process = new SimProcess("server " + server, 1, 0);
        RaftNode node = RaftNode.open(new RaftNodeOptions(
                server,
                "changing",
                disk,
                List.of(new SimLoop(world, process, "loop")),
                new SimThread(world, process, "log"),
                new SimThread(world, process, "background"),
                new SimThread(world, process, "read"),
                new SimThread(world, process, "files"),
                network.attach(process, server),
                OPTIONS,
                RaftNodeOptions.OnDamage.RECOVER,
                false,
                world.random.nextLong(),
                RaftObserver.NONE,
                RaftMetrics.NONE,
                () -> MemoryState.FREE,
                MemoryLender.UNLIMITED,
                (groupId, replica) -> {},
                failure -> {
                    throw world.failure(process + " has stopped: " + failure);
                }));
        machine.executor = world.chance(0.5) ? new SimThread(world, process, "machine") : null;
        StateMachine wrapped =
                switch (program.wrapper()) {
                    case NONE -> machine;
                    case SESSIONS -> new SessionMachine(machine, ResultCodec.BYTES);
                    case ADDED_SESSIONS -> SessionMachine.addedTo(machine, ResultCodec.BYTES);
                };
        Configuration founders = Configuration.of(
                program.peers().stream().map(peer -> new ReplicaId(peer, 1)).toList());
        try {
            group = node.openGroup(1, new ReplicaId(server, 1), founders, wrapped);
        } catch (IOException | RuntimeException e) {
            notOpened = e + " " + e.getCause();
        }
    }

    /** Returns why the replica has stopped or was not opened, or null. */
    String failure() {
        return group == null ? notOpened : Objects.toString(group.status().failure(), null);
    }

    Configuration configuration() {
        return group.status().configuration();
    }

    /** Proposes a command in one of the forms that the program knows. Runs {@code acknowledged} if it was executed. */
    void write(boolean inSession, Runnable acknowledged) {
        if (failure() != null || !group.isLeader()) {
            return;
        }
        long origin = configuration().origin();
        long number = histories.nextNumber();
        Bytes bare = Bytes.utf8(origin + " " + number);
        boolean isBare =
                program.wrapper() == Wrapper.NONE || (program.wrapper() == Wrapper.ADDED_SESSIONS && !inSession);
        group.propose(isBare ? bare : SessionCommand.openingCommand(1, number, number, bare))
                .thenAccept(reply -> {
                    Object result = reply instanceof SessionReply session ? session.result() : reply;
                    histories.acknowledged(origin, result, number);
                    acknowledged.run();
                });
    }

    void read() {
        if (failure() == null) {
            long least = histories.acknowledged(configuration().origin());
            group.read(ReadMode.ANY, () -> machine.count)
                    .thenAccept(count -> histories.check(
                            count >= least, process + " serves " + count + " of " + least + " acknowledged commands"));
        }
    }

    void enable(String feature, Runnable enabled) {
        if (failure() == null) {
            group.enable(feature).thenRun(enabled);
        }
    }

    boolean hasAllCommands() {
        return failure() == null
                && machine.count == histories.applied(configuration().origin());
    }

    void kill() {
        process.kill();
    }

    /** Counts its commands. The second codec has the same bytes with another meaning, so only its feature shows the difference. */
    private final class Machine implements SmallStateMachine {
        Executor executor;
        long count;
        private boolean usesSecondCodec;

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            String[] words = command.toUtf8().split(" ", 2);
            histories.applied(Long.parseLong(words[0]), count, Long.parseLong(words[1]), usesSecondCodec);
            return Bytes.utf8(Long.toString(count++));
        }

        @Override
        public boolean supports(String feature) {
            return program.hasSecondCodec() && feature.equals(SECOND_CODEC);
        }

        @Override
        public void featuresChanged(Set<String> enabled) {
            usesSecondCodec = enabled.contains(SECOND_CODEC);
        }

        @Override
        public Executor executor() {
            return executor;
        }

        @Override
        public byte[] save() {
            return Bytes.utf8(Long.toString(count)).toArray();
        }

        @Override
        public void restore(byte[] state) {
            count = Long.parseLong(Bytes.wrap(state).toUtf8());
        }
    }
}
