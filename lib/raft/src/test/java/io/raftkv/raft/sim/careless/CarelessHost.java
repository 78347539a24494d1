package io.raftkv.raft.sim.careless;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupFailure;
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
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimLoop;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimProcess;
import io.raftkv.raft.sim.world.SimThread;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * One process that embeds a server. Inside each callback it may throw anything, interrupt its thread, call the library, and close
 * the server.
 */
final class CarelessHost {
    static final int SERVERS = 5;

    private static final long GROUP = 1;
    private static final Configuration FOUNDERS =
            Configuration.of(List.of(new ReplicaId(1, 1), new ReplicaId(2, 1), new ReplicaId(3, 1)));
    /** Long enough for the other threads to end their work. */
    private static final long STEP_OF_CLOSING_NANOS = SimWorld.millis(200);

    static final RaftOptions OPTIONS = new RaftOptions().with(o -> {
        o.segmentBytes = 32 << 10;
        o.stagingBytes = 4 << 10;
        o.preallocateBytes = 0;
        o.reserveBytes = 0;
        o.snapshotThresholdBytes = 2000;
        o.tailBytes = 0;
        o.lagBytes = 2000;
    });

    private final SimWorld world;
    private final Ledger ledger;
    private final BooleanSupplier isCareless;
    private final SimProcess process;
    private final EndingLoop loop;
    private final SimThread program;
    private final RaftNode node;
    private CarelessMachine machine;
    private RaftGroup group;
    private CarelessCalls calls;
    private boolean isClosing;

    CarelessHost(
            SimWorld world, Ledger ledger, BooleanSupplier isCareless, SimNetwork network, int server, SimDisk disk)
            throws IOException {
        this.world = world;
        this.ledger = ledger;
        this.isCareless = isCareless;
        this.process = new SimProcess("server " + server, 1, 0);
        this.loop = new EndingLoop(new SimLoop(world, process, "loop"));
        this.program = thread("program");
        SimThread background = thread("background");
        // So that commands are applied between the freezing and the writing of a state.
        background.lag(SimWorld.millis(30));
        this.node = RaftNode.open(new RaftNodeOptions(
                server,
                "careless",
                disk,
                List.of(loop),
                thread("log"),
                background,
                thread("read"),
                thread("files"),
                network.attach(process, server),
                OPTIONS,
                RaftNodeOptions.OnDamage.RECOVER,
                false,
                world.random.nextLong(),
                RaftObserver.NONE,
                metrics(),
                () -> {
                    mischief("memory", 0.05);
                    return MemoryState.FREE;
                },
                MemoryLender.UNLIMITED,
                (groupId, replica) -> mischief("onInvited", 0.5),
                failure -> ledger.check(false, process + " has stopped: " + failure)));
        // Later, so that leaders invite the replica meanwhile.
        world.at(world.nowNanos() + world.exponential(1e8), process, () -> open(server));
    }

    private SimThread thread(String name) {
        return new SimThread(world, process, name);
    }

    private RaftMetrics metrics() {
        return new RaftMetrics() {
            @Override
            public void leadershipWon(long groupId, long term) {
                mischief("metrics", 0.5);
            }

            @Override
            public void entryApplied(long groupId, long nanos) {
                mischief("metrics", 0.1);
            }

            @Override
            public void logSynced(long bytes, long nanos) {
                mischief("metrics", 0.1);
            }
        };
    }

    private void open(int server) {
        while (group == null) {
            machine = new CarelessMachine(ledger, this::mischief, world.chance(0.5) ? thread("machine") : null);
            try {
                group = node.openGroup(
                        GROUP,
                        new ReplicaId(server, 1),
                        server <= 3 ? FOUNDERS : null,
                        new SessionMachine(machine, machine));
            } catch (Throwable thrown) {
                ledger.check(machine.mustStop(), process + " cannot open its group: " + thrown);
            }
        }
        calls = new CarelessCalls(world, ledger, this::mischief, group, machine, SERVERS);
    }

    private void mischief(String callback, double danger) {
        if (!isCareless.getAsBoolean()) {
            return;
        }
        if (world.chance(0.05)) {
            Thread.currentThread().interrupt();
        }
        if (calls != null && world.chance(0.03)) {
            ledger.count("call inside " + callback);
            callAny();
        }
        if (calls != null && world.chance(0.0003)) {
            ledger.count("close inside a callback");
            close();
        }
        if (world.chance(danger)) {
            ledger.count("throw inside " + callback);
            world.trace(() -> process + " throws inside " + callback);
            throw Unchecked.raise(
                    switch (world.random.nextInt(5)) {
                        case 0 -> new IllegalStateException("careless");
                        case 1 -> new StackOverflowError("careless");
                        case 2 -> new Throwable("careless");
                        case 3 -> new InterruptedException("careless");
                        default -> new IOException("careless");
                    });
        }
    }

    private void callAny() {
        try {
            calls.any();
        } catch (Throwable thrown) {
            ledger.check(false, "a call of the library has thrown " + thrown);
        }
    }

    /** Makes some calls on a thread of the program, or in one task of the loop. */
    void call() {
        if (calls != null) {
            (isClosing || world.chance(0.5) ? program : loop).execute(() -> {
                for (int left = world.random.nextInt(5); left >= 0; left--) {
                    callAny();
                }
            });
        }
    }

    /** Proposes a command if this replica leads. */
    void proposeIfLeader() {
        if (calls != null && group.isLeader()) {
            program.execute(calls::propose);
        }
    }

    /** Checks that the replica has stopped if and only if it has a reason, and closes the server then. */
    void watch() {
        if (group == null || isClosing) {
            return;
        }
        GroupFailure failure = group.status().failure();
        if (failure != null) {
            ledger.check(machine.mayStop(), process + " has stopped its replica without a reason: " + failure);
            ledger.count("replica stopped");
            close();
        } else if (machine.mustStop()) {
            world.at(
                    world.nowNanos() + STEP_OF_CLOSING_NANOS,
                    process,
                    () -> ledger.check(isClosing, process + " hides an exception"));
        }
    }

    /** Closes the group at once and the rest later, as a {@code RaftServer} does. The program goes on to call for a while. */
    private void close() {
        if (isClosing) {
            return;
        }
        isClosing = true;
        world.trace(() -> process + " closes");
        node.closeGroup(GROUP);
        world.after(STEP_OF_CLOSING_NANOS, () -> loop.execute(this::closeNode));
    }

    private void closeNode() {
        // A server closes on a new thread, which has no flag.
        Thread.interrupted();
        try {
            node.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        loop.execute(loop::end);
        world.after(STEP_OF_CLOSING_NANOS, () -> program.execute(this::exit));
    }

    private void exit() {
        calls = null;
        world.after(STEP_OF_CLOSING_NANOS, process::kill);
    }

    boolean hasExited() {
        return !process.alive();
    }

    /** Returns whether the replica runs and has all commands, or was never added to the group. */
    boolean isUpToDate() {
        return group != null
                && !isClosing
                && (machine.count() == ledger.applied() || group.status().lastIndex() == 0);
    }
}
