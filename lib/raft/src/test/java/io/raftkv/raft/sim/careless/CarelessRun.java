package io.raftkv.raft.sim.careless;

import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * One run of five {@link CarelessHost}s, of which three found the group. Servers are isolated now and then, and start again after
 * they have closed. When the carelessness has ended, all calls must end, and all replicas must become equal.
 */
final class CarelessRun {
    private static final long CARELESS_NANOS = SimWorld.seconds(20);
    private static final long RECOVERY_NANOS = SimWorld.seconds(60);
    private static final long STEP_NANOS = SimWorld.millis(20);

    private final SimWorld world;
    private final Ledger ledger;
    private final SimNetwork network;
    private final SimDisk[] disks = new SimDisk[CarelessHost.SERVERS];
    private final CarelessHost[] hosts = new CarelessHost[CarelessHost.SERVERS];
    private boolean isCareless = true;

    CarelessRun(SimWorld world) {
        this.world = world;
        this.ledger = new Ledger(world);
        this.network = new SimNetwork(world, hosts.length, (from, to, frame) -> {});
        network.behave(1e6, 1e6, false);
        for (int i = 0; i < disks.length; i++) {
            disks[i] = new SimDisk(world.random.nextLong());
        }
    }

    /** Executes the run, and returns how often each event occurred. */
    Map<String, Integer> run() throws IOException {
        try {
            while (world.elapsedNanos() < CARELESS_NANOS) {
                step();
                hosts[world.random.nextInt(hosts.length)].call();
                if (world.chance(0.005)) {
                    network.isolate(1 + world.random.nextInt(hosts.length));
                } else if (world.chance(0.02)) {
                    network.healAll();
                }
            }
            recover();
            return ledger.counts();
        } finally {
            Thread.interrupted();
        }
    }

    private void recover() throws IOException {
        isCareless = false;
        network.healAll();
        await("calls stay open", () -> ledger.openCalls().isEmpty());
        long before = ledger.acknowledged();
        await("no command succeeds", () -> {
            List.of(hosts).forEach(CarelessHost::proposeIfLeader);
            return ledger.acknowledged() > before;
        });
        await(
                "replicas do not become equal",
                () -> ledger.openCalls().isEmpty() && List.of(hosts).stream().allMatch(CarelessHost::isUpToDate));
    }

    private void step() throws IOException {
        for (int i = 0; i < hosts.length; i++) {
            if (hosts[i] == null || hosts[i].hasExited()) {
                network.resetAll(i + 1);
                hosts[i] = new CarelessHost(world, ledger, () -> isCareless, network, i + 1, disks[i]);
            }
            hosts[i].watch();
        }
        world.run(STEP_NANOS);
    }

    private void await(String otherwise, BooleanSupplier condition) throws IOException {
        long deadline = world.nowNanos() + RECOVERY_NANOS;
        while (!condition.getAsBoolean()) {
            if (world.nowNanos() > deadline) {
                throw world.failure(otherwise + "; open calls: " + ledger.openCalls());
            }
            step();
        }
    }
}
