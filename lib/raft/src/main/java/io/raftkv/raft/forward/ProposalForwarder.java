package io.raftkv.raft.forward;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.UserCode;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards proposals of this replica to the leader, and completes them with the replies.
 *
 * <p>A command is sent once, to one leader in one term. If the message, the leader or the reply is lost, the outcome is
 * unknown to the caller.
 *
 * <p>Threads: the group's event loop.
 */
public final class ProposalForwarder {
    private static final Logger LOG = LoggerFactory.getLogger(ProposalForwarder.class);
    private static final int MAX_PENDING = 16 << 10;

    private record Pending(ReplicaId leader, Completion completion, int bytes, long deadline) {}

    private final Replica replica;
    private final RaftCore core;
    private final @Nullable ResultCodec codec;
    private final long maxPendingBytes;
    private final long timeoutNanos;
    private final LongConsumer serverSilent;
    /** By id, which is also the order of the deadlines. */
    private final SortedMap<Long, Pending> pending = new TreeMap<>();

    private long lastId;
    private long pendingBytes;

    /** @param serverSilent receives the id of a server that did not reply in time */
    public ProposalForwarder(
            Replica replica,
            @Nullable ResultCodec codec,
            long maxPendingBytes,
            int timeoutMs,
            LongConsumer serverSilent) {
        this.replica = replica;
        this.core = replica.core();
        this.codec = codec;
        this.maxPendingBytes = maxPendingBytes;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        this.serverSilent = serverSilent;
    }

    /** Sends {@code command} to the leader, which is another replica or unknown. */
    public void forward(Bytes command, Completion completion) {
        ReplicaId leader = core.leader();
        if (leader == null) {
            UserCode.fail(completion, new RaftException.NotLeader(null));
        } else if (pending.size() >= MAX_PENDING || pendingBytes + command.length() > maxPendingBytes) {
            UserCode.fail(
                    completion,
                    new RaftException.Busy("too many commands wait for the leader of group " + replica.groupId(), 50));
        } else {
            long id = ++lastId;
            long deadline = replica.loop().nowNanos() + timeoutNanos;
            pending.put(id, new Pending(leader, completion, command.length(), deadline));
            pendingBytes += command.length();
            replica.send(leader, new Message.Forward(core.term(), core.runId(), id, command));
        }
    }

    /** Completes a proposal with the reply of the leader. */
    public void receive(ReplicaId from, Message.ForwardResponse message) {
        Pending proposal = message.runId() == core.runId() ? pending.get(message.id()) : null;
        if (proposal == null || !proposal.leader().equals(from)) {
            return;
        }
        remove(message.id());
        switch (message.outcome()) {
            case APPLIED_NULL -> UserCode.succeed(proposal.completion(), null);
            case APPLIED -> succeed(proposal.completion(), message.result());
            case NOT_LEADER -> {
                ReplicaId leader = core.leader();
                UserCode.fail(proposal.completion(), new RaftException.NotLeader(from.equals(leader) ? null : leader));
            }
            case BUSY ->
                UserCode.fail(
                        proposal.completion(),
                        message.result().isEmpty()
                                ? new RaftException.Busy(
                                        "the leader of group " + replica.groupId() + " is busy", message.retryAfterMs())
                                : new RaftException.CannotApply(message.result().toUtf8()));
            case UNKNOWN ->
                UserCode.fail(
                        proposal.completion(),
                        new RaftException.OutcomeUnknown(
                                message.result().isEmpty()
                                        ? "the leader stepped down, or has no record of the outcome"
                                        : message.result().toUtf8()));
        }
    }

    private void succeed(Completion completion, Bytes bytes) {
        Object result;
        try {
            result = codec == null ? bytes : UserCode.get(() -> codec.decode(bytes));
        } catch (UserCode.Threw e) {
            UserCode.fail(
                    completion,
                    new RaftException.OutcomeUnknown(
                            "the command was applied, but its result cannot be decoded by the result codec: "
                                    + e.thrown()));
            LOG.error(
                    "group {}: could not decode a result of {} bytes; the caller receives an unknown outcome",
                    replica.groupId(),
                    bytes.length(),
                    e.unlessFatal());
            return;
        }
        UserCode.succeed(completion, result);
    }

    private void remove(long id) {
        Pending removed = pending.remove(id);
        pendingBytes -= removed == null ? 0 : removed.bytes();
    }

    /** Returns when {@link #failLate} is due, or {@code Long.MAX_VALUE}. */
    public long deadline() {
        return pending.isEmpty()
                ? Long.MAX_VALUE
                : pending.values().iterator().next().deadline();
    }

    /** Fails the proposals that have timed out. */
    public void failLate() {
        long now = replica.loop().nowNanos();
        while (now >= deadline()) {
            Iterator<Pending> oldest = pending.values().iterator();
            Pending late = oldest.next();
            oldest.remove();
            pendingBytes -= late.bytes();
            serverSilent.accept(late.leader().server());
            UserCode.fail(
                    late.completion(), new RaftException.OutcomeUnknown(late.leader() + " did not reply in time"));
        }
    }

    /** Fails all proposals. The next leader cannot report the outcome of commands that another leader accepted. */
    public void failAll(String why) {
        List<Pending> lost = new ArrayList<>(pending.values());
        pending.clear();
        pendingBytes = 0;
        lost.forEach(proposal -> UserCode.fail(proposal.completion(), new RaftException.OutcomeUnknown(why)));
    }
}
