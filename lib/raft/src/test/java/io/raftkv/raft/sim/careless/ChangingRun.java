package io.raftkv.raft.sim.careless;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.careless.ChangingHost.Program;
import io.raftkv.raft.sim.careless.ChangingHost.Wrapper;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One run of three {@link ChangingHost}s, whose operator changes wrappers, codecs and lists of peers between restarts. Replicas stay
 * equal or stop with the cause, and groups that have met do not both acknowledge writes.
 */
final class ChangingRun {
    /** Words of each reason to stop. The last one is the state machine itself, at bytes with sessions. */
    static final List<String> CAUSES = List.of(
            "written without sessions",
            "does not contain sessions",
            "are not enabled",
            "from its beginning",
            "\"" + SessionMachine.FEATURE + "\"",
            "\"" + ChangingHost.SECOND_CODEC + "\"",
            "belongs to another group",
            "NumberFormatException");

    private static final List<Long> ALL = List.of(1L, 2L, 3L);

    private final SimWorld world;
    private final Histories histories;
    private final SimNetwork network;
    private final SimDisk[] disks = new SimDisk[ALL.size()];
    /** Null while a server is down. */
    private final ChangingHost[] hosts = new ChangingHost[ALL.size()];

    private final Map<String, Integer> counts = new TreeMap<>();
    /** The configurations of the groups that have acknowledged a write lately. */
    private Map<Long, Configuration> serving = new TreeMap<>();

    private final boolean changesPeers;
    private Wrapper usual;

    ChangingRun(SimWorld world) {
        this.world = world;
        this.histories = new Histories(world);
        this.network = new SimNetwork(world, hosts.length, (from, to, frame) -> {});
        this.changesPeers = world.chance(0.4);
        this.usual = anyWrapper();
        network.behave(1e6, 1e6, false);
        Arrays.setAll(disks, i -> new SimDisk(world.random.nextLong()));
    }

    /** Executes the run, and returns how often each event occurred. */
    Map<String, Integer> run() throws IOException {
        for (int round = 0; round < 12; round++) {
            if (usual == Wrapper.NONE && world.chance(0.3)) {
                usual = Wrapper.ADDED_SESSIONS;
            }
            for (int i = 0; i < hosts.length; i++) {
                if (world.chance(0.2)) {
                    kill(i);
                } else if (hosts[i] == null || hosts[i].failure() != null || world.chance(0.3)) {
                    restart(i, world.chance(0.75) ? usual : anyWrapper(), world.chance(0.7));
                }
            }
            work(world.between(100, 4000), true);
        }
        letAllMeet();
        if (!changesPeers) {
            recover();
        }
        return counts;
    }

    private void letAllMeet() throws IOException {
        for (int i = 0; i < hosts.length; i++) {
            restart(i, usual, true);
        }
        work(8000, false);
        serving = new TreeMap<>();
        work(2000, false);
        List<ReplicaId> voters = serving.values().stream()
                .flatMap(group -> group.voters().stream())
                .toList();
        histories.check(
                Set.copyOf(voters).size() == voters.size(),
                "groups with a common voter acknowledge writes: " + serving);
    }

    /** The operator tries other wrappers on the replicas that stop. One of them must work. */
    private void recover() throws IOException {
        for (int attempt = 0; attempt < 100; attempt++) {
            serving = new TreeMap<>();
            work(3000, false);
            world.run(SimWorld.seconds(2));
            if (!serving.isEmpty() && Stream.of(hosts).allMatch(ChangingHost::hasAllCommands)) {
                count("recovered");
                return;
            }
            for (int i = 0; i < hosts.length; i++) {
                if (hosts[i].failure() != null) {
                    restart(i, anyWrapper(), true);
                }
            }
        }
        throw world.failure("no program can read the log: "
                + Stream.of(hosts).map(ChangingHost::failure).toList());
    }

    private void work(long ms, boolean mayEnable) {
        for (long left = ms; left > 0; left -= 100) {
            for (ChangingHost host : Stream.of(hosts).filter(Objects::nonNull).toList()) {
                Map<Long, Configuration> noted = serving;
                host.write(
                        world.chance(0.5), () -> noted.put(host.configuration().origin(), host.configuration()));
                host.read();
                if (mayEnable && world.chance(0.02)) {
                    String feature = world.chance(0.5) ? SessionMachine.FEATURE : ChangingHost.SECOND_CODEC;
                    host.enable(feature, () -> count("enabled " + feature));
                }
            }
            world.run(SimWorld.millis(100));
        }
    }

    private Wrapper anyWrapper() {
        return Wrapper.values()[world.random.nextInt(Wrapper.values().length)];
    }

    private void restart(int i, Wrapper wrapper, boolean hasSecondCodec) throws IOException {
        kill(i);
        List<Long> peers = ALL.stream()
                .filter(peer -> peer == i + 1 || !changesPeers || world.chance(0.7))
                .toList();
        Program program = new Program(wrapper, hasSecondCodec, peers);
        world.trace(() -> "server " + (i + 1) + " starts with " + program);
        hosts[i] = new ChangingHost(world, histories, network, i + 1, disks[i], program);
    }

    private void kill(int i) {
        if (hosts[i] == null) {
            return;
        }
        String failure = hosts[i].failure();
        if (failure != null) {
            count(CAUSES.stream()
                    .filter(failure::contains)
                    .findFirst()
                    .orElseThrow(() -> world.failure("a replica has stopped without a cause: " + failure)));
        }
        hosts[i].kill();
        hosts[i] = null;
        disks[i].kill();
        network.resetAll(i + 1);
    }

    private void count(String event) {
        counts.merge(event, 1, Integer::sum);
    }
}
