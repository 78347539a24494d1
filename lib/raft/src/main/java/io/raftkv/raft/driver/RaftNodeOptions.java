package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.transport.Transport;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The parts and settings of a {@link RaftNode}.
 *
 * @param serverId random id in the data folder of this server, not 0
 * @param clusterId id of the cluster; a log of another cluster is refused
 * @param disk the data folder
 * @param loops event loops; each group runs on one of them
 * @param logExecutor writes the log: one task at a time, in order. Waits for the disk
 * @param backgroundExecutor writes, checks and loads snapshots, which can take minutes: one task at a time, in order
 * @param readExecutor reads log entries and chunks of snapshots: one task at a time, in order
 * @param fileExecutor writes received chunks of snapshots and deletes files: one task at a time, in order
 * @param transport connection to the peers; the node closes it
 * @param onDamage reaction to a damaged log or snapshot
 * @param replacesLostFolder whether a new data folder replaces a lost one of the same server. The replicas then recover
 *     from their peers. Otherwise peers that have seen the server with another folder refuse it
 * @param seed for the random election time-outs
 * @param observer receives all events, for tests
 * @param metrics receives counters and timings. Exceptions from it are logged once and ignored
 * @param memory returns the memory state of this server. Called with each acknowledgement, so it must be cheap
 * @param lender lends the memory for commands and entries
 * @param onInvited receives replicas that a leader has added and that are not open here
 * @param onFailure called once if the node must stop, because the disk failed or memory is exhausted. The node sends no
 *     more replies, and the process should end. Called on the thread that has failed, which can be an event loop
 */
public record RaftNodeOptions(
        long serverId,
        String clusterId,
        Disk disk,
        List<EventLoop> loops,
        Executor logExecutor,
        Executor backgroundExecutor,
        Executor readExecutor,
        Executor fileExecutor,
        Transport transport,
        RaftOptions raft,
        OnDamage onDamage,
        boolean replacesLostFolder,
        long seed,
        RaftObserver observer,
        RaftMetrics metrics,
        Supplier<MemoryState> memory,
        MemoryLender lender,
        OnInvited onInvited,
        Consumer<Throwable> onFailure) {
    /** Receives replicas that should be opened. */
    @FunctionalInterface
    public interface OnInvited {
        /**
         * A leader sends its log to a replica of this server that is not open. If an earlier incarnation is open, the
         * group has removed it or will remove it. Called repeatedly, on any thread; must return immediately.
         *
         * @param replica was never dropped
         */
        void invited(long groupId, ReplicaId replica);
    }

    /** Reactions to damage of durable data. Neither deletes anything. */
    public enum OnDamage {
        /**
         * Sets the damaged files aside. The affected replicas neither vote nor count until they have recovered from
         * their peers. The default: this is as safe as to refuse, and needs no operator.
         */
        RECOVER,
        /** Refuses to open the node, so that an operator can inspect the disk first. */
        REFUSE
    }

    public RaftNodeOptions {
        loops = List.copyOf(loops);
        metrics = metrics == RaftMetrics.NONE ? metrics : new GuardedMetrics(metrics);
        if (serverId == 0 || loops.isEmpty()) {
            throw new IllegalArgumentException("a node needs a server id that is not 0 and at least one loop");
        }
    }

    /** Creates the options of a node that borrows no memory from its host. */
    public RaftNodeOptions(
            long serverId,
            String clusterId,
            Disk disk,
            List<EventLoop> loops,
            Executor logExecutor,
            Executor backgroundExecutor,
            Executor readExecutor,
            Executor fileExecutor,
            Transport transport,
            RaftOptions raft,
            OnDamage onDamage,
            boolean replacesLostFolder,
            long seed,
            RaftObserver observer,
            RaftMetrics metrics,
            Supplier<MemoryState> memory,
            OnInvited onInvited,
            Consumer<Throwable> onFailure) {
        this(
                serverId,
                clusterId,
                disk,
                loops,
                logExecutor,
                backgroundExecutor,
                readExecutor,
                fileExecutor,
                transport,
                raft,
                onDamage,
                replacesLostFolder,
                seed,
                observer,
                metrics,
                memory,
                MemoryLender.UNLIMITED,
                onInvited,
                onFailure);
    }
}
