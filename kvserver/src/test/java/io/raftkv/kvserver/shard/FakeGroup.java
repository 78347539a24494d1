package io.raftkv.kvserver.shard;

import io.raftkv.raft.ApplyElsewhere;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A group with one replica and without a log. It applies writes at once, or after {@link #release}, or fails them. Membership changes
 * have no effect. Reads overtake delayed writes, as in a real group.
 */
public final class FakeGroup implements RaftGroup {
    public static final ReplicaId SELF = new ReplicaId(0x1111, 1);
    public static final ReplicaId OTHER = new ReplicaId(0x2222, 1);

    private final long id;
    private final EventLoop loop;
    private final StateMachine machine;
    private final ArrayDeque<Runnable> keptBack = new ArrayDeque<>();
    private @Nullable GroupListener listener;
    private boolean keepsBack;
    private boolean lacksMemory;
    private boolean hasOldReports;
    private boolean lacksDiskSpace;
    private @Nullable Supplier<RaftException> failure;
    private volatile @Nullable GroupFailure closing;
    private @Nullable ReplicaId leader = SELF;
    private boolean ready = true;
    private Configuration configuration = Configuration.of(List.of(SELF, OTHER, new ReplicaId(0x3333, 1)));
    private int proposals;
    private long proposedBytes;
    private long index;

    public FakeGroup(long id, EventLoop loop, StateMachine machine) {
        this.id = id;
        this.loop = loop;
        this.machine = machine;
    }

    /** Delays writes, snapshots and membership changes until {@link #release}. */
    public void keepBack() {
        onLoop(() -> keepsBack = true);
    }

    public void release() {
        onLoop(() -> {
            keepsBack = false;
            while (!keptBack.isEmpty()) {
                keptBack.remove().run();
            }
        });
    }

    /** Lets all requests fail; null ends this. */
    public void failWith(@Nullable Supplier<RaftException> newFailure) {
        onLoop(() -> failure = newFailure);
    }

    /** Sets the configuration. */
    public void become(Configuration next) {
        onLoop(() -> configuration = next);
    }

    public void lead(@Nullable ReplicaId newLeader, long term, boolean isReady) {
        onLoop(() -> {
            leader = newLeader;
            ready = isReady;
            if (listener != null) {
                listener.leaderChanged(newLeader, term, isReady);
            }
        });
    }

    /** Removes this replica from the group. */
    public void leave() {
        onLoop(() -> {
            leader = null;
            ready = false;
            if (listener != null) {
                listener.removed(index);
            }
        });
    }

    /** Waits for all earlier tasks of the loop. */
    private void onLoop(Runnable task) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> {
            task.run();
            done.complete(null);
        });
        done.join();
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public ReplicaId self() {
        return SELF;
    }

    @Override
    public EventLoop loop() {
        return loop;
    }

    @Override
    public void propose(Bytes command, Completion completion) {
        if (lacksDiskSpace) {
            completion.failed(new RaftException.Busy("the disk is nearly full", 1000));
        } else {
            proposeUsingReserve(command, completion);
        }
    }

    @Override
    public void proposeUsingReserve(Bytes command, Completion completion) {
        answer(completion, () -> {
            proposals++;
            proposedBytes += command.length();
            end(() -> {
                EntryInfo entry = new EntryInfo(++index, 0, clusterTimeMs());
                onMachine(() -> complete(
                        completion,
                        () -> machine.apply(entry, command),
                        e -> new RaftException.OutcomeUnknown("this replica failed to apply the command: " + e)));
            });
        });
    }

    private static void complete(
            Completion completion,
            Supplier<? extends @Nullable Object> call,
            Function<RuntimeException, RaftException> failure) {
        Object result;
        try {
            result = call.get();
        } catch (ApplyElsewhere move) {
            move.executor().execute(() -> complete(completion, call, failure));
            return;
        } catch (RuntimeException e) {
            completion.failed(failure.apply(e));
            return;
        }
        completion.succeeded(result);
    }

    /** Runs a task where the state machine runs. */
    private void onMachine(Runnable task) {
        Executor executor = machine.executor();
        if (executor == null) {
            task.run();
        } else {
            executor.execute(task);
        }
    }

    /** Returns the number of proposals. */
    public int proposals() {
        CompletableFuture<Integer> count = new CompletableFuture<>();
        loop.execute(() -> count.complete(proposals));
        return count.join();
    }

    public long proposedBytes() {
        return CompletableFuture.supplyAsync(() -> proposedBytes, loop::execute).join();
    }

    private void end(Runnable step) {
        if (keepsBack) {
            keptBack.add(step);
        } else {
            step.run();
        }
    }

    /** Refuses or accepts a request when it is submitted, so that requests which are submitted together share one outcome. */
    private void answer(Completion completion, Runnable success) {
        if (!loop.inLoop()) {
            loop.execute(() -> answer(completion, success));
            return;
        }
        RaftException refusal = refusal();
        loop.execute(() -> {
            if (refusal != null) {
                completion.failed(refusal);
            } else {
                success.run();
            }
        });
    }

    private @Nullable RaftException refusal() {
        if (failure != null) {
            return failure.get();
        }
        return SELF.equals(leader) ? null : new RaftException.NotLeader(leader);
    }

    @Override
    public CompletionStage<@Nullable Object> propose(Bytes command) {
        throw new UnsupportedOperationException("not used by servers");
    }

    @Override
    public void read(Completion completion) {
        read(ReadMode.LEADER, () -> null, completion);
    }

    @Override
    public void changeMembers(SortedSet<ReplicaId> voters, long mapVersion, Completion completion) {
        answer(completion, () -> end(() -> completion.succeeded(null)));
    }

    @Override
    public void abortChange(Completion completion) {
        answer(completion, () -> completion.succeeded(null));
    }

    @Override
    public void takeSnapshot(Completion completion) {
        answer(completion, () -> end(() -> completion.succeeded(null)));
    }

    @Override
    public void transferLeadership(ReplicaId target) {
        throw new UnsupportedOperationException("not used by servers");
    }

    @Override
    public void askWhetherRemoved(Set<ReplicaId> members) {
        throw new UnsupportedOperationException("not used here");
    }

    @Override
    public void preferLeader(ReplicaId replica) {
        throw new UnsupportedOperationException("not used by servers");
    }

    @Override
    public void read(ReadMode mode, Supplier<? extends @Nullable Object> query, Completion completion) {
        if (hasOldReports && mode == ReadMode.LEADER) {
            lacksMemory = false;
        }
        answer(completion, () -> onMachine(() -> complete(completion, query, RaftException.QueryFailed::new)));
    }

    @Override
    public void forward(Bytes command, Completion completion) {
        throw new UnsupportedOperationException("not used here");
    }

    /** Sets whether a majority of the followers lacks memory. */
    public void followersLackMemory(boolean lack) {
        onLoop(() -> lacksMemory = lack);
    }

    /** Lets the followers have memory, which the leader learns only with its next read. */
    public void outdateMemoryReports() {
        onLoop(() -> hasOldReports = true);
    }

    @Override
    public boolean lacksMemory() {
        return lacksMemory;
    }

    /** Sets whether only {@link #proposeUsingReserve} succeeds. */
    public void lackDiskSpace(boolean lack) {
        onLoop(() -> lacksDiskSpace = lack);
    }

    @Override
    public boolean lacksDiskSpace() {
        return lacksDiskSpace;
    }

    public void reportClosedForMemory() {
        closing = new GroupFailure(1, 0, "the state does not fit", true);
    }

    @Override
    public GroupStatus status() {
        return new GroupStatus(
                id,
                SELF,
                ready ? GroupStatus.Role.LEADER : GroupStatus.Role.FOLLOWER,
                1,
                leader,
                1,
                index,
                index,
                index,
                index,
                0,
                configuration,
                0,
                false,
                false,
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeMap<>(),
                null,
                closing);
    }

    @Override
    public @Nullable ReplicaId leader() {
        return leader;
    }

    @Override
    public long clusterTimeMs() {
        return loop.wallClockMs();
    }

    @Override
    public boolean isLeader() {
        return ready;
    }

    @Override
    public void setListener(GroupListener newListener) {
        listener = newListener;
        newListener.leaderChanged(leader, 1, ready);
    }
}
