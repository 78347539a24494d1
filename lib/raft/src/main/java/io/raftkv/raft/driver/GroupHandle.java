package io.raftkv.raft.driver;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.OpenSnapshot;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.snapshot.StoredSnapshot;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Passes the requests of callers to the parts of a replica, on its event loop. Threads: any. */
final class GroupHandle implements RaftGroup {
    private final ReplicaParts parts;
    private final Replica replica;
    private final boolean canForward;
    private final Supplier<CompletionStage<StoredSnapshot>> snapshotWithState;

    /** The last argument of {@link #keepLog}. Only the event loop uses it. */
    private long keptFrom = Long.MAX_VALUE;

    /** @param canForward whether the state machine has a result codec */
    GroupHandle(ReplicaParts parts, boolean canForward, Supplier<CompletionStage<StoredSnapshot>> snapshotWithState) {
        this.parts = parts;
        this.replica = parts.replica;
        this.canForward = canForward;
        this.snapshotWithState = snapshotWithState;
    }

    @Override
    public long id() {
        return replica.groupId();
    }

    @Override
    public ReplicaId self() {
        return replica.self();
    }

    @Override
    public EventLoop loop() {
        return replica.loop();
    }

    @Override
    public void propose(Bytes command, Completion completion) {
        parts.proposals.submit(command, Objects.requireNonNull(completion, "completion"));
    }

    @Override
    public void proposeUsingReserve(Bytes command, Completion completion) {
        parts.proposals.submit(command, Objects.requireNonNull(completion, "completion"), true);
    }

    @Override
    public void forward(Bytes command, Completion completion) {
        if (!canForward) {
            throw new UnsupportedOperationException("the state machine of group " + id() + " has no result codec");
        }
        parts.proposals.checkSize(command);
        replica.runIfOpen(
                () -> {
                    if (replica.isLeader()) {
                        parts.proposals.submit(command, completion);
                    } else {
                        parts.forwarder.forward(command, completion);
                    }
                },
                completion);
    }

    @Override
    public CompletionStage<@Nullable Object> enable(String feature) {
        // A state machine may need the feature for the snapshot that frees a full disk.
        Bytes command = Features.command(feature);
        return Completion.stage(completion -> proposeUsingReserve(command, completion));
    }

    @Override
    public void read(Completion completion) {
        read(ReadMode.LEADER, () -> null, completion);
    }

    @Override
    public void read(ReadMode mode, Supplier<? extends @Nullable Object> query, Completion completion) {
        Objects.requireNonNull(mode, "mode");
        replica.runIfOpen(
                () -> {
                    parts.reads.add(mode, query, completion);
                    replica.wake();
                },
                completion);
    }

    @Override
    public GroupStatus status() {
        return loop().inLoop() ? parts.status.now() : parts.status.last();
    }

    @Override
    public @Nullable ReplicaId leader() {
        return parts.leader.leader();
    }

    @Override
    public boolean isLeader() {
        return parts.leader.isReady();
    }

    @Override
    public long clusterTimeMs() {
        return parts.runner.isDirect() || loop().inLoop() ? parts.clock.nowMs() : parts.clock.publishedMs();
    }

    @Override
    public boolean hasFullMember() {
        return parts.memory.hasFullMember();
    }

    @Override
    public boolean lacksMemory() {
        return parts.memory.isLacking();
    }

    @Override
    public boolean lacksDiskSpace() {
        return parts.disk.isLacking();
    }

    @Override
    public void setListener(GroupListener listener) {
        replica.runInLoop(() -> {
            parts.leader.setListener(listener);
            GroupFailure failure = replica.failure();
            if (failure != null) {
                parts.leader.failed(failure);
            } else if (!replica.isClosed()) {
                parts.leader.update(parts.applier.index());
            }
            if (failure != null || !replica.isClosed()) { // The listener may have closed the replica.
                parts.leader.reportRemoval();
            }
        });
    }

    @Override
    public void transferLeadership(ReplicaId target) {
        Objects.requireNonNull(target, "target");
        replica.runInLoop(() -> replica.input(new Input.TransferLeadership(target)));
    }

    @Override
    public void preferLeader(@Nullable ReplicaId preferred) {
        replica.runInLoop(() -> replica.input(new Input.PreferLeader(preferred)));
    }

    @Override
    public void askWhetherRemoved(Set<ReplicaId> members) {
        // Copies the set before the caller can change it.
        Input.AskWhetherRemoved request = new Input.AskWhetherRemoved(members);
        replica.runInLoop(() -> {
            if (replica.failure() == null) {
                replica.input(request);
            } else {
                parts.failed.askWhetherRemoved(request.members());
            }
        });
    }

    @Override
    public void changeMembers(SortedSet<ReplicaId> voters, long mapVersion, Completion completion) {
        long token = parts.memberChanges.newToken();
        requestChange(token, new Input.ChangeMembers(token, voters, mapVersion), completion);
    }

    @Override
    public CompletionStage<@Nullable Object> changeMembers(
            SortedSet<ReplicaId> voters, SortedSet<ReplicaId> readOnly, long mapVersion) {
        long token = parts.memberChanges.newToken();
        Input request = new Input.ChangeMembers(token, voters, readOnly, mapVersion, true);
        return Completion.stage(completion -> requestChange(token, request, completion));
    }

    @Override
    public void abortChange(Completion completion) {
        long token = parts.memberChanges.newToken();
        requestChange(token, new Input.AbortChange(token), completion);
    }

    private void requestChange(long token, Input request, Completion completion) {
        replica.runIfOpen(
                () -> {
                    parts.memberChanges.add(token, completion);
                    replica.input(request);
                },
                completion);
    }

    @Override
    public CompletionStage<OpenSnapshot> openSnapshot() {
        return snapshotWithState.get().thenCompose(parts.export::open);
    }

    @Override
    public CompletionStage<List<CommittedEntry>> readLog(long from, int maxBytes) {
        if (from < 1) {
            throw new IllegalArgumentException("the log has no entry " + from + "; the first one is 1");
        }
        return parts.export.read(from, maxBytes);
    }

    @Override
    public void keepLog(long from) {
        replica.runInLoop(() -> {
            if (from != keptFrom) {
                keptFrom = from;
                replica.core().keepLog(Math.max(1, from));
            }
        });
    }

    @Override
    public void takeSnapshot(Completion completion) {
        replica.runIfOpen(() -> parts.taker.request(completion), completion);
    }
}
