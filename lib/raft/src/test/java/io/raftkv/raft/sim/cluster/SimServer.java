package io.raftkv.raft.sim.cluster;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.SimFailure;
import io.raftkv.raft.sim.world.FaultyDisk;
import io.raftkv.raft.sim.world.ProcessDied;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A server with its disk, across restarts of its process. */
public final class SimServer {
    private final SimWorld world;
    private final SimCluster cluster;
    private final int id;
    private final SimDisk disk;
    private SimNode node;
    private int starts;
    /** Whether clients of this server send requests during a quiet phase. */
    private boolean hasImmediateRequests;

    /** Whether an older copy of the disk was restored and not detected yet. */
    private boolean isOldCopy;
    /** The kind of disk operation that fails after the next start; null for none. */
    private FaultyDisk.Failure failure;

    private int operationsToFailure;
    /** The incarnation of its last opened replica, by group. */
    private final Map<Long, Long> incarnations = new TreeMap<>();

    SimServer(SimCluster cluster, int id) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.id = id;
        this.disk = new SimDisk(world.random.nextLong());
    }

    public ReplicaId replica(long group) {
        return new ReplicaId(id, incarnations.getOrDefault(group, 1L));
    }

    void opens(long group, long incarnation) {
        incarnations.put(group, incarnation);
    }

    public int id() {
        return id;
    }

    public SimDisk disk() {
        return disk;
    }

    /** Returns the running node, or null. */
    public SimNode node() {
        return node;
    }

    public boolean isUp() {
        return node != null;
    }

    public boolean isLeader(long groupId) {
        return isUp() && node.isLeader(groupId);
    }

    /** Lets the clients of this server send requests immediately, also during a quiet phase. */
    public void requestNow() {
        hasImmediateRequests = true;
    }

    /** Ends the effect of {@link #requestNow}. */
    public void endImmediateRequests() {
        hasImmediateRequests = false;
    }

    public boolean hasImmediateRequests() {
        return hasImmediateRequests;
    }

    /** Starts a process, which may lose power during its recovery. */
    public void start() {
        if (isUp()) {
            return;
        }
        starts++;
        world.trace(() -> this + " starts");
        SimNode starting = new SimNode(cluster, id, this + "#" + starts, disk, this::crash);
        node = starting;
        if (failure != null) {
            starting.failDisk(failure, operationsToFailure);
            failure = null;
        }
        try {
            starting.open();
        } catch (ProcessDied dead) {
            world.trace(() -> this + " died while it started");
        } catch (IOException damaged) {
            if (starting.hasDiskFailed() || SimNode.hasNoSpace(damaged)) {
                cluster.counters().startsRefused++;
                kill();
                return;
            }
            throw new SimFailure(this + " cannot start: " + damaged.getMessage(), damaged);
        }
    }

    /** Ends the process by a power loss. Unsynced data is lost, kept or torn. */
    public void crash() {
        end(disk::crash);
    }

    /** Ends only the process. Unsynced data stays in the cache of the operating system. */
    public void kill() {
        end(disk::kill);
    }

    private void end(Runnable disksFate) {
        if (!isUp()) {
            return;
        }
        SimNode dead = node;
        node = null;
        long lostBefore = lostWrites();
        disksFate.run();
        long lost = lostWrites() - lostBefore;
        world.trace(() -> this + " crashes and loses " + lost + " writes");
        cluster.counters().crashes++;
        cluster.counters().crashesWithLoss += lost > 0 ? 1 : 0;
        dead.kill();
        cluster.network().resetAll(id);
    }

    /** Lets the {@code count}-th operation of this kind fail after the next start. */
    public void failAtNextStart(FaultyDisk.Failure kind, int count) {
        failure = kind;
        operationsToFailure = count;
    }

    /** Ends the process, and restores the disk to {@code image}. */
    public void restoreDisk(SimDisk.Image image) {
        crash();
        disk.restore(image);
        isOldCopy = true;
        cluster.counters().restoredDisks++;
        // A replica that was dropped since may return.
        cluster.groups().forEach(group -> cluster.invariants(group).dataLost(id));
    }

    void dataLossDetected() {
        cluster.counters().detectedRollbacks += isOldCopy ? 1 : 0;
        isOldCopy = false;
    }

    /** Returns the reports of the server about damage that it has detected. */
    List<String> damageTexts() {
        return disk.durableNames("recovery").stream()
                .filter(name -> name.endsWith(".txt"))
                .map(name -> new String(disk.durableContent("recovery/" + name), StandardCharsets.UTF_8))
                .toList();
    }

    private long lostWrites() {
        SimDisk.Counters counters = disk.counters();
        return counters.lostWrites() + counters.tornWrites();
    }

    /** Asks the replica of this server to transfer its leadership, if there is one. */
    public void transferLeadership(long group, SimServer server) {
        ReplicaId target = server.replica(group);
        serve(
                node -> {
                    if (node.group(group) != null) {
                        node.group(group).transferLeadership(target);
                    }
                },
                () -> {});
    }

    /** Passes a request to the event loop of the process. Calls {@code refused} immediately if there is no process. */
    public void serve(Consumer<SimNode> request, Runnable refused) {
        if (isUp()) {
            node.serve(request);
        } else {
            refused.run();
        }
    }

    @Override
    public String toString() {
        return "server " + id;
    }
}
