package io.raftkv.coordinator.sim;

import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Causes the faults of a {@link ServiceSimulation}. Each ends by itself. Most meet a leader, where they matter. */
final class ServiceFaults {
    private final ServiceSimulation run;
    private final SimWorld world;
    private final Map<String, Runnable> faults = new LinkedHashMap<>();

    ServiceFaults(ServiceSimulation run) {
        this.run = run;
        world = run.world;
        faults.put("pauses of a client", () -> victim().machine.pause(duration()));
        faults.put("cut links of a client", this::cutClient);
        faults.put("late replies", this::delayReplies);
        faults.put("resets", () -> victim().resetConnections());
        faults.put("restarts of a client", this::restartClient);
        faults.put("floods of events", () -> flood(400, 10));
        faults.put("floods beyond the history", () -> flood(12, 60_000));
        faults.put("pauses of a node", () -> run.node(node()).machine.pause(duration()));
        faults.put("cut links of a node", this::cutNode);
        faults.put("restarts of a node", () -> restartNode(node()));
        faults.put("restarts of all nodes", () -> IntStream.rangeClosed(1, SimCoordinator.NODES)
                .forEach(this::restartNode));
        faults.put("returns during a slow sync", this::returnDuringSync);
        faults.put("emptied folders", run::foundCluster);
    }

    /** Each run has only some kinds of faults, so that those are frequent. */
    void begin() {
        List<String> kinds =
                faults.keySet().stream().filter(kind -> world.chance(0.5)).toList();
        if (!kinds.isEmpty()) {
            world.after(SimWorld.seconds(3), () -> next(kinds));
        }
    }

    private void next(List<String> kinds) {
        if (!run.isEnding()) {
            String kind = any(kinds);
            world.trace(() -> kind);
            run.count(kind);
            faults.get(kind).run();
            world.after(world.exponential(2e9), () -> next(kinds));
        }
    }

    private <T> T any(List<T> all) {
        return all.get(world.random.nextInt(all.size()));
    }

    /** Returns a time that is often close to the time-out of the sessions. */
    private long duration() {
        double share = world.chance(0.5) ? world.random.nextDouble(0.7, 1.1) : world.random.nextDouble(2.5);
        return SimWorld.millis(share * run.sessionTimeoutMs);
    }

    private Program victim() {
        List<Program> leaders = run.running(Program.class)
                .filter(program -> program instanceof RecipeProgram recipes
                        ? recipes.leadsWith() != 0 || recipes.locksWith() != 0
                        : ((CallbackProgram) program).actsAsLeader())
                .toList();
        Program victim = any(leaders.isEmpty() || world.chance(0.2) ? run.programs : leaders);
        world.trace(() -> "  of " + victim);
        return victim;
    }

    private int node() {
        return world.chance(0.6) ? run.leadingNode() : 1 + world.random.nextInt(SimCoordinator.NODES);
    }

    private void cutClient() {
        int direction = world.random.nextInt(3);
        victim().route.cut(world.chance(0.7) ? 0 : node(), direction != 0, direction != 1, duration());
    }

    /** Replies are late, and then requests stop. So the last reply is much younger than the last heartbeat. */
    private void delayReplies() {
        Route route = victim().route;
        route.replyDelayNanos = SimWorld.millis(world.random.nextDouble(0.2, 0.55) * run.sessionTimeoutMs);
        world.after(duration(), () -> {
            route.cut(0, true, false, duration());
            world.after(duration(), () -> route.replyDelayNanos = 0);
        });
    }

    /** The client returns when the end of its session is proposed, and not yet committed. */
    private void returnDuringSync() {
        victim().route.cut(0, true, true, SimWorld.millis(1.15 * run.sessionTimeoutMs));
        world.after(SimWorld.millis(0.8 * run.sessionTimeoutMs), () -> SlowNodes.stallDisks(run));
    }

    private void restartClient() {
        run.restart(victim()).machine.pause(world.chance(0.5) ? 0 : duration());
    }

    private void flood(int writes, int bytes) {
        cutClient();
        any(run.running(RecipeProgram.class).toList()).write(writes, bytes);
        world.after(SimWorld.millis(200), this::cutClient);
    }

    private void cutNode() {
        int node = node();
        run.eachNetwork(network -> network.isolate(node));
        world.after(duration(), () -> run.eachNetwork(SimNetwork::healAll));
    }

    private void restartNode(int node) {
        run.killNode(node);
        world.after(duration(), () -> run.startNode(node));
    }
}
