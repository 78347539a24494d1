package io.raftkv.raft.driver;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.Effect;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.forward.ForwardedProposals;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.UserCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores the proposals of one replica until they are completed. The next loop iteration proposes all new commands to
 * the core, as one entry if it does not get too large. The commands then wait until that entry is applied.
 *
 * <p>After a leader has stepped down, the next leader usually commits its entries. So proposals wait for one more
 * election time-out before their outcome is reported as unknown.
 *
 * <p>Threads: the group's event loop, except {@link #submit}.
 */
final class Proposals {
    /** The completions of the commands in one entry. */
    private record Batch(long index, long term, long bytes, List<Completion> completions) {}

    private final Replica replica;
    private final RaftCore core;
    private final ClusterClock clock;
    private final SharedLog log;
    private final LowDiskSpace disk;
    private final MemoryBudget budget;
    private final RaftOptions options;
    private final Predicate<Bytes> canApply;
    private List<Bytes> commands = new ArrayList<>();
    private List<Completion> completions = new ArrayList<>();
    /** Bytes of the commands that were not proposed to the core yet. */
    private final AtomicLong pendingBytes = new AtomicLong();

    /** The commands that the core accepts or refuses in the present step. */
    private List<Completion> proposing = List.of();

    private long proposingBytes;
    private final ArrayDeque<Batch> appended = new ArrayDeque<>();
    private long nextToken;
    private long ledTerm;
    /** After this replica has stepped down, until when appended proposals wait for the next leader. */
    private long unknownAtNanos;

    Proposals(
            Replica replica,
            ClusterClock clock,
            SharedLog log,
            LowDiskSpace disk,
            MemoryBudget budget,
            RaftOptions options,
            Predicate<Bytes> canApply) {
        this.replica = replica;
        this.core = replica.core();
        this.clock = clock;
        this.log = log;
        this.disk = disk;
        this.budget = budget;
        this.options = options;
        this.canApply = canApply;
    }

    /**
     * Proposes {@code command} in the next loop iteration. Threads: any.
     *
     * @throws IllegalArgumentException if the command is too large
     */
    void submit(Bytes command, Completion completion) {
        submit(command, completion, false);
    }

    /** Like {@link #submit(Bytes, Completion)}, also for a command that may use the reserve of the disk. */
    void submit(Bytes command, Completion completion, boolean mayUseReserve) {
        checkSize(command);
        RaftException.Busy full = reserve(command.length(), mayUseReserve);
        if (replica.loop().inLoop()) {
            // Commands of a server take this path. It allocates no task.
            add(command, completion, full);
        } else {
            replica.runInLoop(() -> add(command, completion, full), completion);
        }
    }

    void checkSize(Bytes command) {
        if (command.length() > options.maxCommandBytes) {
            throw new IllegalArgumentException("a command of " + command.length()
                    + " bytes is larger than the limit of " + options.maxCommandBytes);
        }
    }

    /** Reserves memory for a command. Returns null, or why that is not possible. */
    private RaftException.@Nullable Busy reserve(int bytes, boolean mayUseReserve) {
        if (pendingBytes.get() + bytes > options.maxPendingBytes || log.queuedBytes() > options.maxLogQueueBytes) {
            return new RaftException.Busy("too many bytes wait for the disk", 50);
        }
        RaftException.Busy noSpace = disk.refusal(bytes, mayUseReserve);
        if (noSpace != null) {
            return noSpace;
        }
        if (!budget.take(bytes)) {
            return new RaftException.Busy("this server has no memory for further pending commands", 100);
        }
        pendingBytes.addAndGet(bytes);
        return null;
    }

    private void add(Bytes command, Completion completion, RaftException.@Nullable Busy full) {
        if (full != null) {
            UserCode.fail(completion, replica.metrics().refused(full));
        } else if (replica.isClosed()) {
            budget.giveBack(command.length());
            UserCode.fail(completion, replica.stopped());
        } else {
            commands.add(command);
            completions.add(completion);
            replica.wake();
        }
    }

    /** Proposes the commands that were submitted since the last iteration. */
    void propose(Consumer<Input> step) {
        if (commands.isEmpty()) {
            return;
        }
        // A completion may submit more commands, or close the group.
        List<Bytes> all = commands;
        List<Completion> allCompletions = completions;
        commands = new ArrayList<>();
        completions = new ArrayList<>();
        int to = 0;
        try {
            if (replica.isLeader()) {
                refuseUnreadable(all, allCompletions);
            }
            while (to < all.size() && !replica.isClosed()) {
                int from = to;
                int bytes = 0;
                while (to < all.size()
                        && to - from < options.maxBatchCommands
                        && (to == from || bytes + all.get(to).length() <= options.maxBatchBytes)) {
                    bytes += all.get(to++).length();
                }
                pendingBytes.addAndGet(-bytes);
                proposing = allCompletions.subList(from, to);
                proposingBytes = bytes;
                step.accept(new Input.Propose(
                        nextToken++, replica.loop().wallClockMs(), clock.nowMs(), all.subList(from, to)));
            }
        } finally {
            failClosed(all.subList(to, all.size()), allCompletions.subList(to, all.size()));
        }
    }

    /** Removes and fails the commands that the state machine cannot apply. */
    private void refuseUnreadable(List<Bytes> all, List<Completion> waiting) {
        for (int i = all.size() - 1; i >= 0; i--) {
            if (!canApply.test(all.get(i))) {
                int bytes = all.remove(i).length();
                pendingBytes.addAndGet(-bytes);
                budget.giveBack(bytes);
                UserCode.fail(waiting.remove(i), ForwardedProposals.cannotApply(replica.groupId(), bytes));
            }
        }
    }

    /** Returns whether commands wait for {@link #propose}. */
    boolean hasNew() {
        return !commands.isEmpty();
    }

    /** The group was closed before these commands were proposed. */
    private void failClosed(List<Bytes> unproposed, List<Completion> waiting) {
        unproposed.forEach(command -> budget.giveBack(command.length()));
        UserCode.fail(waiting, replica.stopped());
    }

    void appended(Effect.Appended effect) {
        appended.add(new Batch(effect.index(), effect.term(), proposingBytes, proposing));
        proposing = List.of();
    }

    void refused(Effect.ProposalRefused effect) {
        List<Completion> refused = proposing;
        proposing = List.of();
        budget.giveBack(proposingBytes);
        RaftException failure =
                switch (effect.reason()) {
                    case NOT_LEADER -> new RaftException.NotLeader(effect.leader());
                    case TOO_MANY_UNCOMMITTED ->
                        new RaftException.Busy(
                                "too many commands wait for a majority of group " + replica.groupId(), 100);
                    case TOO_MANY_UNAPPLIED ->
                        new RaftException.Busy(
                                "too many entries wait to be applied in group " + replica.groupId(), 100);
                    case TRANSFERRING -> new RaftException.TransferInProgress(replica.groupId());
                };
        refused.forEach(
                completion -> UserCode.fail(completion, replica.metrics().refused(failure)));
    }

    /**
     * Removes and returns the completions for {@code entry}, which is being applied, in the order of its commands.
     * Empty if the entry was not proposed here.
     */
    List<Completion> takeCompletions(Entry entry) {
        Batch first = appended.peek();
        if (first == null || first.index() != entry.index() || first.term() != entry.term()) {
            return List.of();
        }
        appended.remove();
        budget.giveBack(first.bytes());
        return first.completions();
    }

    /** Returns whether no appended proposal waits for its result. */
    boolean areDone() {
        return appended.isEmpty();
    }

    void becameLeader(long term) {
        ledTerm = term;
    }

    /**
     * This replica has stepped down. If a later term began, the next leader probably has the appended entries and
     * commits them. If this replica only lost contact with the majority, no result may ever arrive.
     */
    void steppedDown(long term) {
        unknownAtNanos = replica.loop().nowNanos() + TimeUnit.MILLISECONDS.toNanos(options.electionMaxMs);
        if (term == ledTerm) {
            failUncommitted();
        }
    }

    /** Fails the proposals that the next leader has not committed in time. */
    void failLate() {
        if (!replica.isLeader()
                && !appended.isEmpty()
                && (core.isHibernating() || replica.loop().nowNanos() - unknownAtNanos >= 0)) {
            failUncommitted();
        }
    }

    void failUncommitted() {
        failFrom(core.commitIndex() + 1);
    }

    /** Fails the proposals in entries from {@code index} on, because this replica will not receive their outcome. */
    void failFrom(long index) {
        failFrom(index, "leadership of group " + replica.groupId() + " was lost before a majority replied");
    }

    private void failFrom(long index, String why) {
        ArrayDeque<Batch> lost = new ArrayDeque<>();
        while (!appended.isEmpty() && appended.getLast().index() >= index) {
            lost.addFirst(appended.removeLast());
        }
        for (Batch batch : lost) {
            RaftException failure = new RaftException.OutcomeUnknown(why);
            budget.giveBack(batch.bytes());
            UserCode.fail(batch.completions(), failure);
        }
    }

    /** Fails all proposals. */
    void close(String why) {
        if (!proposing.isEmpty()) {
            // The core failed while it processed them.
            appended.add(new Batch(Long.MAX_VALUE, 0, proposingBytes, proposing));
            proposing = List.of();
        }
        failFrom(0, why);
        failClosed(commands, completions);
        commands.clear();
        completions.clear();
    }
}
