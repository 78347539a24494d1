package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.world.ManualLoop;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** A group of one replica in memory. Commands are applied at once, unless the test sets a failure. */
class FakeGroup implements RaftGroup {
    private final ManualLoop loop;
    final SessionMachine machine;
    private long index;
    ReplicaId leader = new ReplicaId(1, 1);
    /** Commands are not applied, and reads fail. */
    RaftException failure;
    /** Commands are applied, and their results are lost. */
    boolean losesReplies;

    int proposals;
    Configuration configuration = Configuration.of(List.of(self()));

    FakeGroup(ManualLoop loop, CoordinatorState state) {
        this.loop = loop;
        this.machine = new SessionMachine(state, state.resultCodec());
    }

    @Override
    public void propose(Bytes command, Completion completion) {
        proposals++;
        if (failure != null) {
            completion.failed(failure);
            return;
        }
        Object result = machine.apply(new EntryInfo(++index, loop.wallClockMs(), loop.wallClockMs()), command);
        if (losesReplies) {
            completion.failed(new RaftException.OutcomeUnknown("the reply was lost"));
        } else {
            completion.succeeded(result);
        }
    }

    @Override
    public EventLoop loop() {
        return loop;
    }

    @Override
    public long id() {
        return 1;
    }

    @Override
    public ReplicaId self() {
        return new ReplicaId(1, 1);
    }

    @Override
    public void read(Completion completion) {
        throw new UnsupportedOperationException("not used here");
    }

    @Override
    public CompletionStage<Object> propose(Bytes command) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void read(ReadMode mode, Supplier<? extends Object> query, Completion completion) {
        if (failure != null) {
            completion.failed(failure);
        } else if (leader == null) {
            completion.failed(new RaftException.NotLeader(null));
        } else {
            completion.succeeded(query.get());
        }
    }

    @Override
    public void forward(Bytes command, Completion completion) {
        if (leader == null) {
            completion.failed(new RaftException.NotLeader(null));
        } else {
            propose(command, completion);
        }
    }

    @Override
    public GroupStatus status() {
        return new GroupStatus(
                1,
                self(),
                GroupStatus.Role.LEADER,
                1,
                self(),
                1,
                9,
                9,
                9,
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
                null);
    }

    @Override
    public ReplicaId leader() {
        return leader;
    }

    @Override
    public long clusterTimeMs() {
        return loop.wallClockMs();
    }

    @Override
    public boolean isLeader() {
        return false;
    }

    @Override
    public void changeMembers(SortedSet<ReplicaId> voters, long mapVersion, Completion completion) {
        throw new UnsupportedOperationException("not used here");
    }

    @Override
    public void abortChange(Completion completion) {
        throw new UnsupportedOperationException("not used here");
    }

    @Override
    public void takeSnapshot(Completion completion) {
        throw new UnsupportedOperationException("not used here");
    }

    @Override
    public void transferLeadership(ReplicaId target) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void askWhetherRemoved(Set<ReplicaId> members) {
        throw new UnsupportedOperationException("not used here");
    }

    @Override
    public void preferLeader(ReplicaId replica) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setListener(GroupListener listener) {}
}
