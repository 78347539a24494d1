package io.raftkv.raft.forward;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.Message.ForwardResponse.Outcome;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.UserCode;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes commands that other replicas forwarded to this leader, and sends them the results.
 *
 * <p>Each command is accepted in one term only, and at most once, however often the network repeats it. So a refusal
 * guarantees that the command was not appended and never will be.
 *
 * <p>Threads: the group's event loop.
 */
public final class ForwardedProposals {
    private static final Logger LOG = LoggerFactory.getLogger(ForwardedProposals.class);
    private static final int MAX_SENDERS = 1024;

    /** A replica between two restarts. */
    private record Sender(ReplicaId replica, long runId) implements Comparable<Sender> {
        @Override
        public int compareTo(Sender other) {
            int byReplica = replica.compareTo(other.replica);
            return byReplica != 0 ? byReplica : Long.compare(runId, other.runId);
        }
    }

    /** The accepted command ids of one sender. Ids that are 64 or more behind the newest count as accepted. */
    private static final class Accepted {
        private long newest;
        private long recent;

        boolean contains(long id) {
            long age = newest - id;
            return age >= 0 && (age >= Long.SIZE || (recent >>> age & 1) != 0);
        }

        /** @param id not contained */
        void add(long id) {
            long age = newest - id;
            if (age < 0) {
                recent = (age > -Long.SIZE ? recent << -age : 0) | 1;
                newest = id;
            } else {
                recent |= 1L << age;
            }
        }
    }

    private final Replica replica;
    private final @Nullable ResultCodec codec;
    private final Predicate<Bytes> isValid;
    private final BiConsumer<Bytes, Completion> propose;
    /** Commands that this replica accepted as leader of {@link #acceptedTerm}. */
    private final Map<Sender, Accepted> accepted = new TreeMap<>();

    private long acceptedTerm;
    /** Accepted commands of terms up to this one are not known. */
    private long forgottenTerm;

    /**
     * @param isValid whether the replicas can store and apply a command
     * @param propose proposes a command on this replica
     */
    public ForwardedProposals(
            Replica replica,
            @Nullable ResultCodec codec,
            Predicate<Bytes> isValid,
            BiConsumer<Bytes, Completion> propose) {
        this.replica = replica;
        this.codec = codec;
        this.isValid = isValid;
        this.propose = propose;
        this.forgottenTerm = replica.core().term();
    }

    /** Proposes a forwarded command, or refuses it. */
    public void receive(ReplicaId from, Message.Forward message) {
        Sender sender = new Sender(from, message.runId());
        if (message.term() <= forgottenTerm) {
            // The network may have repeated a command that was accepted long ago.
            reply(from, message, Outcome.UNKNOWN, 0, Bytes.EMPTY);
            return;
        }
        Accepted before = message.term() == acceptedTerm ? accepted.get(sender) : null;
        if (before != null && before.contains(message.id())) {
            // The network repeated it. The first copy gets the reply.
            return;
        }
        if (!replica.isLeader() || message.term() != replica.core().term() || codec == null) {
            reply(from, message, Outcome.NOT_LEADER, 0, Bytes.EMPTY);
            return;
        }
        if (acceptedTerm != message.term()) {
            forgottenTerm = Math.max(forgottenTerm, acceptedTerm);
            acceptedTerm = message.term();
            accepted.clear();
        }
        if (!accepted.containsKey(sender) && accepted.size() >= MAX_SENDERS) {
            reply(from, message, Outcome.BUSY, 1000, Bytes.EMPTY);
        } else {
            accepted.computeIfAbsent(sender, none -> new Accepted()).add(message.id());
            propose(from, message, codec);
        }
    }

    private void propose(ReplicaId from, Message.Forward message, ResultCodec results) {
        if (!isValid.test(message.command())) {
            replica.observer()
                    .dropped("a forwarded command of " + message.command().length()
                            + " bytes, which is too long or cannot be applied");
            refuse(
                    from,
                    message,
                    cannotApply(replica.groupId(), message.command().length()));
            return;
        }
        propose.accept(message.command(), new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                // The state machine may have its own executor.
                replica.loop().runInLoop(() -> reply(from, message, results, result));
            }

            @Override
            public void failed(RaftException failure) {
                if (failure instanceof RaftException.CannotApply unreadable) {
                    refuse(from, message, unreadable);
                } else if (failure instanceof RaftException.Busy busy) {
                    reply(from, message, Outcome.BUSY, busy.retryAfterMs(), Bytes.EMPTY);
                } else if (failure instanceof RaftException.OutcomeUnknown) {
                    reply(from, message, Outcome.UNKNOWN, 0, Bytes.EMPTY);
                } else {
                    reply(from, message, Outcome.NOT_LEADER, 0, Bytes.EMPTY);
                }
            }
        });
    }

    /** Returns the failure of a command that the leader does not append. */
    public static RaftException.CannotApply cannotApply(long groupId, int bytes) {
        return new RaftException.CannotApply("the leader of group " + groupId + " cannot apply this command of " + bytes
                + " bytes; a SessionMachine takes only commands of SessionCommand, and a feature needs a state machine"
                + " that supports it");
    }

    private void refuse(ReplicaId to, Message.Forward request, RaftException.CannotApply why) {
        reply(to, request, Outcome.BUSY, why.retryAfterMs(), Bytes.utf8(String.valueOf(why.getMessage())));
    }

    private void reply(ReplicaId to, Message.Forward request, ResultCodec results, @Nullable Object result) {
        if (result == null) {
            reply(to, request, Outcome.APPLIED_NULL, 0, Bytes.EMPTY);
            return;
        }
        Bytes bytes;
        try {
            bytes = UserCode.get(() -> Objects.requireNonNull(results.encode(result)));
        } catch (UserCode.Threw e) {
            // All replicas have applied the command, so this one must not stop.
            LOG.error(
                    "group {}: could not encode a result of {}; the caller receives an unknown outcome",
                    replica.groupId(),
                    result.getClass().getName(),
                    e.unlessFatal());
            String why = "the command was applied, but the result codec of the leader could not encode a "
                    + result.getClass().getName() + ": " + e.thrown().getClass().getName();
            reply(to, request, Outcome.UNKNOWN, 0, Bytes.utf8(why));
            return;
        }
        reply(to, request, Outcome.APPLIED, 0, bytes);
    }

    private void reply(ReplicaId to, Message.Forward request, Outcome outcome, int retryAfterMs, Bytes result) {
        replica.send(
                to,
                new Message.ForwardResponse(
                        request.term(), request.runId(), request.id(), outcome, retryAfterMs, result));
    }
}
