package io.raftkv.coordinator.sim;

import io.raftkv.raft.sim.world.SimWorld;
import java.util.List;
import java.util.stream.IntStream;

/** The ways in which the nodes of a {@link ServiceSimulation} are slow. The clients and the network are well. */
enum SlowNodes {
    /** Each node runs for a small share of each period. */
    CPU_QUOTAS {
        @Override
        void begin(ServiceSimulation run) {
            for (SimCoordinator node : nodes(run)) {
                long period = SimWorld.millis(run.world.between(100, 500));
                long pause = (long) (period * run.world.random.nextDouble(0.7, 0.9));
                repeat(run, period, () -> node.machine.pause(pause));
            }
        }
    },
    /** They follow each other within a time-out, and are too short for an election. */
    SHORT_PAUSES_OF_THE_LEADER {
        @Override
        void begin(ServiceSimulation run) {
            repeat(run, SimWorld.millis(0.8 * run.sessionTimeoutMs), () -> run.node(run.leadingNode())
                    .machine
                    .pause(SimWorld.millis(510)));
        }
    },
    /** The leader runs, and has no majority. */
    PAUSES_OF_ALL_FOLLOWERS {
        @Override
        void begin(ServiceSimulation run) {
            repeat(run, SimWorld.seconds(4), () -> {
                long pause = SimWorld.millis(run.world.between(500, 2_500));
                nodes(run).stream().filter(node -> !node.service.leads()).forEach(node -> node.machine.pause(pause));
            });
        }
    },
    /** They may overlap, and outlast the time-out. */
    LONG_PAUSES {
        @Override
        void begin(ServiceSimulation run) {
            for (SimCoordinator node : nodes(run)) {
                repeat(
                        run,
                        SimWorld.millis(run.world.between(6_000, 9_000)),
                        () -> node.machine.pause(SimWorld.millis(run.world.between(100, 5_000))));
            }
        }
    },

    SLOW_SYNCS {
        @Override
        void begin(ServiceSimulation run) {
            repeat(run, SimWorld.seconds(5), () -> stallDisks(run));
        }
    },
    ALL_TOGETHER {
        @Override
        void begin(ServiceSimulation run) {
            List.of(CPU_QUOTAS, LONG_PAUSES, SLOW_SYNCS).forEach(kind -> kind.begin(run));
        }
    };

    abstract void begin(ServiceSimulation run);

    static List<SimCoordinator> nodes(ServiceSimulation run) {
        return IntStream.rangeClosed(1, SimCoordinator.NODES)
                .mapToObj(run::node)
                .toList();
    }

    /** Lets the next sync of each node take almost as long as Raft allows. */
    static void stallDisks(ServiceSimulation run) {
        nodes(run).forEach(node -> node.disk.stall(SimWorld.millis(1_800)));
    }

    /** Repeats a fault until the run is ending. */
    static void repeat(ServiceSimulation run, long periodNanos, Runnable fault) {
        run.world.after(periodNanos, () -> {
            if (!run.isEnding()) {
                fault.run();
                repeat(run, periodNanos, fault);
            }
        });
    }
}
