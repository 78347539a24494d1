package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.core.DiskState;
import io.raftkv.raft.core.Input.Shortage;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.replica.UserCode;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches whether the server lacks disk space or memory. Logs each change of the disk, and wakes the replicas. The disk is also
 * measured by a timer, because other programs fill and free it too.
 *
 * <p>Threads: the first event loop, unless stated otherwise.
 */
final class ShortageWatch implements Shortages {
    private static final Logger LOG = LoggerFactory.getLogger(ShortageWatch.class);

    private final RaftNodeOptions options;
    private final SharedLog log;
    private final OpenReplicas replicas;
    private final BooleanSupplier isStopped;
    private final EventLoop loop;
    private final UserCode.Frequent guard;
    private final SpaceReclaimer reclaimer;
    private volatile Shortage shortage = Shortage.NONE;

    ShortageWatch(RaftNodeOptions options, SharedLog log, OpenReplicas replicas, BooleanSupplier isStopped) {
        this.options = options;
        this.log = log;
        this.replicas = replicas;
        this.isStopped = isStopped;
        this.loop = options.loops().get(0);
        this.guard = new UserCode.Frequent(options.memory());
        this.reclaimer = new SpaceReclaimer(loop, log, replicas, isStopped);
    }

    @Override
    public Shortage shortage() {
        return shortage;
    }

    @Override
    public boolean isReclaimerBehind() {
        return reclaimer.isBehind();
    }

    /** Starts the timer, which ends with the node. */
    void start() {
        loop.schedule(options.raft().electionMinNanos(), () -> {
            if (!isStopped.getAsBoolean()) {
                start();
                log.refreshFreeSpace();
                check();
                update(guard.get(options.memory()::get, MemoryState.FREE) != MemoryState.FREE);
            }
        });
    }

    /** Acts on the last measurement of the disk. Cheap. Threads: any event loop, in each iteration. */
    void check() {
        if (log.diskState() != shortage.disk()) {
            loop.runInLoop(() -> update(shortage.lacksMemory()));
        }
        reclaimer.reclaimIfShort();
    }

    private void update(boolean lacksMemory) {
        Shortage before = shortage;
        Shortage next = new Shortage(log.diskState(), lacksMemory);
        if (next.equals(before) || isStopped.getAsBoolean()) {
            return;
        }
        shortage = next;
        if (next.disk() != before.disk()) {
            report(next.disk());
        }
        replicas.forEachInLoop(replica -> replica.replica().wake());
    }

    private void report(DiskState disk) {
        long reserve = options.raft().reserveBytes;
        switch (disk) {
            case FREE -> LOG.info("the disk has free space again; this server accepts all commands");
            case LOW ->
                LOG.warn(
                        "the disk is nearly full: less than {} bytes are free; this server refuses commands that add data,"
                                + " and shortens its log. Free some space",
                        reserve);
            case FULL ->
                LOG.warn(
                        "the disk is full: less than {} bytes are free; this server stores no commands. Reads and elections"
                                + " continue. Free some space",
                        reserve / 2);
        }
    }
}
