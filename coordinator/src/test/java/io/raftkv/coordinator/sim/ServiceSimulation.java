package io.raftkv.coordinator.sim;

import io.raftkv.callback.ServiceSummary;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One run of three coordinator nodes and the programs of a service, on virtual time. Safety is checked after each task of a client. When the
 * faults have ended, there must be one leader, and each list must be right.
 */
final class ServiceSimulation {
    private static final long FAULTY_NANOS = SimWorld.seconds(40);
    private static final long SETTLING_NANOS = SimWorld.seconds(40);

    final SimWorld world;
    final int sessionTimeoutMs;
    final List<Program> programs = new ArrayList<>();
    final Jobs jobs = new Jobs(this);

    private final Map<String, Long> counts = new TreeMap<>();
    private final SimCoordinator[] nodes = new SimCoordinator[SimCoordinator.NODES + 1];
    private final SimDisk[] disks = new SimDisk[SimCoordinator.NODES + 1];
    /** The largest token that was held, by role and cluster. */
    private final Map<String, Long> lastTokens = new HashMap<>();

    private List<SimNetwork> networks = List.of();
    private int cluster;
    private boolean isEnding;

    ServiceSimulation(long seed, PrintStream trace) {
        this(seed, trace, List.of(2_000, 2_000, 4_000, 6_000));
    }

    ServiceSimulation(long seed, PrintStream trace, List<Integer> timeoutsMs) {
        world = new SimWorld(seed, trace);
        sessionTimeoutMs = timeoutsMs.get(world.random.nextInt(timeoutsMs.size()));
    }

    /** Returns how often each thing has happened. */
    Map<String, Long> run() {
        return run(new ServiceFaults(this)::begin);
    }

    /** @param faults begins faults, which stop when this run {@link #isEnding} */
    Map<String, Long> run(Runnable faults) {
        foundCluster();
        for (int i = 0; i < 4; i++) {
            programs.add(new RecipeProgram(this, "recipes:" + i));
            programs.add(new CallbackProgram(this, "callbacks:" + i));
        }
        faults.run();
        world.run(FAULTY_NANOS);
        isEnding = true;
        world.run(SETTLING_NANOS);
        world.trace(() -> counts + " " + summary());
        checkAtEnd();
        return counts;
    }

    /** Counts something, and returns its number. */
    long count(String what) {
        return counts.merge(what, 1L, Long::sum);
    }

    /** Returns whether no new faults and requests begin. */
    boolean isEnding() {
        return isEnding;
    }

    /** Starts all nodes with empty folders. */
    void foundCluster() {
        cluster++;
        networks = Stream.generate(() -> new SimNetwork(world, SimCoordinator.NODES, (from, to, frame) -> {}))
                .limit(2)
                .toList();
        eachNetwork(network -> network.behave(300_000, 300_000, false));
        for (int id = 1; id <= SimCoordinator.NODES; id++) {
            if (nodes[id] != null) {
                nodes[id].kill();
            }
            disks[id] = new SimDisk(world.random.nextLong());
            startNode(id);
        }
    }

    void killNode(int id) {
        nodes[id].kill();
        disks[id].crash();
        eachNetwork(network -> network.resetAll(id));
    }

    /** Does nothing if the node runs. */
    void startNode(int id) {
        if (nodes[id] == null || !nodes[id].machine.process.alive()) {
            nodes[id] = new SimCoordinator(world, id, cluster, disks[id], networks.get(0), networks.get(1));
        }
    }

    /** Kills a program, and returns its successor. */
    Program restart(Program old) {
        old.kill();
        Program fresh = old instanceof RecipeProgram
                ? new RecipeProgram(this, old.address)
                : new CallbackProgram(this, old.address);
        programs.set(programs.indexOf(old), fresh);
        return fresh;
    }

    void eachNetwork(Consumer<SimNetwork> change) {
        networks.forEach(change);
    }

    SimCoordinator node(int id) {
        return nodes[id];
    }

    /** Returns the node that leads, or else the first one. */
    int leadingNode() {
        return IntStream.rangeClosed(1, SimCoordinator.NODES)
                .filter(id -> nodes[id].machine.process.alive() && nodes[id].service.leads())
                .findFirst()
                .orElse(1);
    }

    CoordinatorState state() {
        return nodes[leadingNode()].state;
    }

    ServiceSummary summary() {
        return ServiceSummary.of(state().lists().services().asList().get(0));
    }

    <P extends Program> Stream<P> running(Class<P> type) {
        return programs.stream()
                .filter(program -> type.isInstance(program) && program.machine.process.alive())
                .map(type::cast);
    }

    void checkSafety() {
        checkRole("the election", RecipeProgram::leadsWith);
        checkRole("the lock", RecipeProgram::locksWith);
        checkOne("run the work of the leader", running(RecipeProgram.class).filter(RecipeProgram::works));
        running(RecipeProgram.class)
                .collect(Collectors.groupingBy(
                        program -> program.cluster, Collectors.summingInt(RecipeProgram::permits)))
                .forEach((of, permits) -> {
                    if (permits > RecipeProgram.PERMITS) {
                        throw world.failure("the semaphore has given " + permits + " permits");
                    }
                });
        // A process that stands still gets no callback.
        checkOne(
                "act as the leader by epoch",
                running(CallbackProgram.class).filter(program -> program.actsAsLeader() && program.machine.isAwake()));
    }

    private void checkRole(String role, ToLongFunction<RecipeProgram> token) {
        List<RecipeProgram> holders = running(RecipeProgram.class)
                .filter(program -> token.applyAsLong(program) != 0)
                .toList();
        checkOne("hold " + role, holders.stream());
        for (RecipeProgram holder : holders) {
            long held = token.applyAsLong(holder);
            holder.expect("the token of " + role, held, lastTokens.merge(role + holder.cluster, held, Math::max));
        }
    }

    private void checkOne(String what, Stream<? extends Program> holders) {
        Map<Integer, Program> byCluster = new HashMap<>();
        holders.forEach(holder -> {
            Program other = byCluster.put(holder.cluster, holder);
            if (other != null) {
                throw world.failure(other + " and " + holder + " both " + what);
            }
        });
    }

    private void checkAtEnd() {
        jobs.checkAtEnd();
        Program any = programs.get(0);
        Set<String> addresses =
                new TreeSet<>(running(Program.class).map(Program::toString).toList());
        any.expect(
                "the set of members",
                new TreeSet<>(state().alive(Program.SERVICE).asList(RespValue::asText)),
                addresses);
        any.expect(
                "the list of sessions",
                state().sessions().stream().map(session -> session.id()).toList(),
                running(Program.class).map(Program::sessionId).sorted().toList());
        any.expect(
                "the number of leaders",
                running(RecipeProgram.class)
                        .filter(each -> each.leadsWith() != 0)
                        .count(),
                1L);
        any.expect(
                "the number of leaders by epoch",
                running(CallbackProgram.class)
                        .filter(CallbackProgram::actsAsLeader)
                        .count(),
                1L);
        any.expect("the number of locks", summary().locks(), 0);
        any.expect(
                "the number of waiting claims",
                summary().waiting() + 1L,
                running(RecipeProgram.class).count());
        running(Program.class).forEach(program -> program.checkAtEnd(addresses));
    }
}
