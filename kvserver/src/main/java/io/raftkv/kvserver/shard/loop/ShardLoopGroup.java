package io.raftkv.kvserver.shard.loop;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.OpenSnapshot;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shows the Raft group of a shard as if the group ran on the {@link ShardLoop}, which runs the state machine. All results and events arrive
 * there. So the classes of a shard need not know on which thread they run.
 *
 * <p>The requests of one iteration of another thread pass to Raft together. So they share a log entry, and a round of confirmation.
 *
 * <p>Threads: as {@link RaftGroup}, with the loop of the shard in place of the event loop.
 */
public final class ShardLoopGroup implements RaftGroup {
    private final RaftGroup group;
    private final EventLoop loop;
    /** Requests that were not passed to Raft yet. */
    private List<Runnable> requests = new ArrayList<>();
    /** The number of refusals that have arrived on the loop of the shard. */
    private long refusalsSeen;
    /** The status when the present event occurred; null outside of events. */
    private @Nullable GroupStatus atEvent;

    // The event loop of the Raft group uses these fields.

    /** The number of refused proposals. */
    private long refusals;

    private @Nullable RaftException lastRefusal;

    /** @param loop runs the state machine of {@code group} */
    public ShardLoopGroup(RaftGroup group, EventLoop loop) {
        this.group = group;
        this.loop = loop;
    }

    @Override
    public long id() {
        return group.id();
    }

    @Override
    public ReplicaId self() {
        return group.self();
    }

    @Override
    public EventLoop loop() {
        return loop;
    }

    /** Passes a request to Raft: at once on its own thread, otherwise after this iteration. Threads: the loop of the shard. */
    private void pass(Runnable request) {
        if (requests.isEmpty() && group.loop().inLoop()) {
            request.run();
            return;
        }
        requests.add(request);
        if (requests.size() == 1) {
            loop.execute(() -> {
                List<Runnable> all = requests;
                requests = new ArrayList<>();
                group.loop().runInLoop(() -> all.forEach(Runnable::run));
            });
        }
    }

    @Override
    public void propose(Bytes command, Completion completion) {
        propose(command, completion, false);
    }

    @Override
    public void proposeUsingReserve(Bytes command, Completion completion) {
        propose(command, completion, true);
    }

    private void propose(Bytes command, Completion completion, boolean mayUseReserve) {
        if (loop.inLoop()) {
            pass(new Proposal(command, completion, mayUseReserve));
        } else {
            loop.execute(() -> propose(command, completion, mayUseReserve));
        }
    }

    /**
     * A command on its way to Raft and back.
     *
     * <p>The log keeps the order in which a client has sent its writes. If Raft refuses one, the shard holds it, and holds all later ones behind
     * it. But some may be on their way already. These must not overtake, so they are refused too.
     */
    private final class Proposal implements Completion, Runnable {
        private final boolean mayUseReserve;
        private final long refusalsBefore = refusalsSeen;
        /** Null once it has gone to Raft. The entry is a copy, and no account has room for both. */
        private @Nullable Bytes command;
        /** Null once it has its result. It refers to the request, and Raft may keep this object until later entries are applied. */
        private @Nullable Completion completion;

        Proposal(Bytes command, Completion completion, boolean mayUseReserve) {
            this.mayUseReserve = mayUseReserve;
            this.command = command;
            this.completion = completion;
        }

        @Override
        public void run() {
            Bytes passed = Objects.requireNonNull(command);
            command = null;
            RaftException refusal = lastRefusal;
            if (refusal != null && refusalsBefore < refusals) {
                failed(refusal);
            } else if (mayUseReserve) {
                group.proposeUsingReserve(passed, this);
            } else {
                group.propose(passed, this);
            }
        }

        @Override
        public void succeeded(@Nullable Object result) {
            takeCompletion().succeeded(result);
        }

        @Override
        public void failed(RaftException failure) {
            boolean isRefusal = !(failure instanceof RaftException.OutcomeUnknown);
            if (isRefusal) {
                refusals++;
                lastRefusal = failure;
            }
            loop.execute(() -> {
                refusalsSeen += isRefusal ? 1 : 0;
                takeCompletion().failed(failure);
            });
        }

        private Completion takeCompletion() {
            Completion taken = Objects.requireNonNull(completion);
            completion = null;
            return taken;
        }
    }

    @Override
    public void read(Completion completion) {
        read(ReadMode.LEADER, () -> null, completion);
    }

    @Override
    public void read(ReadMode mode, Supplier<? extends @Nullable Object> query, Completion completion) {
        loop.runInLoop(() -> pass(() -> group.read(mode, query, arriving(completion))));
    }

    /** Completes on the loop of the shard. */
    private Completion arriving(Completion completion) {
        return new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                loop.runInLoop(() -> completion.succeeded(result));
            }

            @Override
            public void failed(RaftException failure) {
                loop.execute(() -> completion.failed(failure));
            }
        };
    }

    @Override
    public void forward(Bytes command, Completion completion) {
        group.forward(command, arriving(completion));
    }

    @Override
    public void changeMembers(SortedSet<ReplicaId> voters, long mapVersion, Completion completion) {
        group.changeMembers(voters, mapVersion, arriving(completion));
    }

    @Override
    public void abortChange(Completion completion) {
        group.abortChange(arriving(completion));
    }

    @Override
    public void takeSnapshot(Completion completion) {
        group.takeSnapshot(arriving(completion));
    }

    @Override
    public CompletionStage<OpenSnapshot> openSnapshot() {
        return group.openSnapshot();
    }

    @Override
    public CompletionStage<List<CommittedEntry>> readLog(long from, int maxBytes) {
        return group.readLog(from, maxBytes);
    }

    /** Always in a task. A direct call could overtake an earlier one from another thread. */
    @Override
    public void keepLog(long from) {
        try {
            group.loop().execute(() -> group.keepLog(from));
        } catch (RejectedExecutionException serverClosed) {
            // It deletes no entries any more.
        }
    }

    /** In an event, this is the status when the event occurred. Later entries may have been added since. */
    @Override
    public GroupStatus status() {
        GroupStatus ofEvent = loop.inLoop() ? atEvent : null;
        return ofEvent == null ? group.status() : ofEvent;
    }

    @Override
    public @Nullable ReplicaId leader() {
        return group.leader();
    }

    @Override
    public boolean isLeader() {
        return group.isLeader();
    }

    @Override
    public long clusterTimeMs() {
        return group.clusterTimeMs();
    }

    @Override
    public boolean hasFullMember() {
        return group.hasFullMember();
    }

    @Override
    public boolean lacksMemory() {
        return group.lacksMemory();
    }

    @Override
    public boolean lacksDiskSpace() {
        return group.lacksDiskSpace();
    }

    @Override
    public void transferLeadership(ReplicaId target) {
        group.transferLeadership(target);
    }

    @Override
    public void preferLeader(@Nullable ReplicaId replica) {
        group.preferLeader(replica);
    }

    @Override
    public void askWhetherRemoved(Set<ReplicaId> members) {
        group.askWhetherRemoved(members);
    }

    @Override
    public void setListener(GroupListener listener) {
        group.setListener(new GroupListener() {
            @Override
            public void leaderChanged(@Nullable ReplicaId leader, long term, boolean ready) {
                arrive(() -> listener.leaderChanged(leader, term, ready));
            }

            @Override
            public void removed(long configurationIndex) {
                arrive(() -> listener.removed(configurationIndex));
            }

            @Override
            public void failed(GroupFailure why) {
                arrive(() -> listener.failed(why));
            }
        });
    }

    /** Passes an event to the loop of the shard. */
    private void arrive(Runnable event) {
        GroupStatus now = group.status();
        loop.execute(() -> {
            atEvent = now;
            try {
                event.run();
            } finally {
                atEvent = null;
            }
        });
    }
}
