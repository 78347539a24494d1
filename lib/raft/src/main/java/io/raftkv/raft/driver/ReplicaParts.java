package io.raftkv.raft.driver;

import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.forward.ForwardedProposals;
import io.raftkv.raft.forward.ProposalForwarder;
import io.raftkv.raft.replica.HostedMachine;
import io.raftkv.raft.replica.MachineRunner;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.UserCode;
import io.raftkv.raft.rollback.StartupGate;
import io.raftkv.raft.snapshot.SnapshotReceiver;
import io.raftkv.raft.snapshot.SnapshotResources;
import io.raftkv.raft.snapshot.SnapshotRetention;
import io.raftkv.raft.snapshot.SnapshotSender;
import io.raftkv.raft.snapshot.SnapshotTaker;
import io.raftkv.raft.transfer.GroupTransfer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Creates and connects the parts of one replica, each with one duty. Threads: the group's event loop. */
final class ReplicaParts {
    final Replica replica;
    final StartupGate gate;

    // Requests.
    final ClusterClock clock;
    final LowDiskSpace disk;
    final EntryAdmission admission;
    final Proposals proposals;
    final Reads reads;
    final PendingMemberChanges memberChanges;
    final ProposalForwarder forwarder;
    final ForwardedProposals forwarded;

    // State.
    final FormatGuard format;
    final MachineRunner runner;
    final EntryApplier applier;
    final SnapshotRetention retention;
    final SnapshotTaker taker;
    final SnapshotReceiver receiver;
    final LogExport export;

    // Followers.
    final EntryFetcher fetcher;
    final SnapshotSender sender;
    final MemberMemory memory;
    final HibernationTracker hibernation;

    // Leadership and status.
    final GroupTransfer transfer;
    final LeaderNotifier leader;
    final MissingLeader missingLeader;
    final StatusPublisher status;
    final FailedReplica failed;

    /** @param step gives an input to the core immediately */
    ReplicaParts(
            Replica replica,
            HostedMachine hosted,
            FormatGuard format,
            NodeResources node,
            LoopScheduler scheduler,
            Consumer<Input> step) {
        RaftOptions options = node.raft();
        int electionMaxMs = options.electionMaxMs;
        SnapshotResources snapshots = node.snapshots();
        @Nullable ResultCodec codec = hosted.codec();
        UserCode.Frequent guard = new UserCode.Frequent(format.guarded());
        this.replica = replica;
        this.format = format;
        this.gate = new StartupGate(node.handshake(), replica.core(), replica.loop(), electionMaxMs);
        this.hibernation = new HibernationTracker(replica, node.liveness());
        this.clock = new ClusterClock(replica, node.clocks());
        this.disk = new LowDiskSpace(replica, node);
        this.proposals = new Proposals(
                replica,
                clock,
                node.log(),
                disk,
                node.budget(),
                options,
                command -> guard.get(() -> format.canApply(command), true));
        this.runner = new MachineRunner(replica, hosted);
        this.reads = new Reads(replica, runner);
        this.memberChanges = new PendingMemberChanges(replica);
        this.forwarder = new ProposalForwarder(
                replica, codec, options.maxPendingBytes, 4 * electionMaxMs, hibernation::serverLost);
        this.forwarded = new ForwardedProposals(
                replica,
                codec,
                command ->
                        command.length() <= options.maxCommandBytes && guard.get(() -> format.canApply(command), false),
                proposals::submit);
        this.retention = new SnapshotRetention(replica, snapshots);
        this.taker = new SnapshotTaker(replica, runner, snapshots, retention);
        this.sender = new SnapshotSender(replica, snapshots, taker, retention);
        this.applier = new EntryApplier(
                replica,
                runner,
                proposals,
                taker,
                new CommittedEntryReader(replica, node),
                node.options().backgroundExecutor(),
                options.applyBudgetBytes);
        this.receiver = new SnapshotReceiver(
                replica,
                snapshots,
                (from, snapshot, installed) -> applier.replace(snapshot, () -> {
                    installed.run();
                    // Immediately: the applied state must not be ahead of the commit index.
                    step.accept(new Input.SnapshotReceived(from, snapshot.meta()));
                    replica.wake();
                }));
        this.export = new LogExport(replica, applier, node);
        this.admission = new EntryAdmission(replica, node);
        this.fetcher = new EntryFetcher(replica, node, scheduler);
        this.memory = new MemberMemory(replica, node.options().memory(), electionMaxMs);
        this.transfer =
                new GroupTransfer(replica, node.transferring(), () -> proposals.areDone() && !applier.isApplying());
        this.leader = new LeaderNotifier(replica.core());
        this.missingLeader = new MissingLeader(replica, node.handshake(), electionMaxMs);
        this.status = new StatusPublisher(replica, applier, sender, taker, missingLeader);
        this.failed = new FailedReplica(replica, scheduler, leader);
    }
}
