package io.raftkv.raft.core;

import io.raftkv.raft.ReplicaId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the effects of a step. Holds back each message that makes a promise, until the promised state is durable.
 *
 * <p><b>The rule of the disk</b> (Raft §3.8): a reply that makes a promise is sent only when all earlier changes are
 * durable. Such messages must use {@link #sendWhenDurable}.
 *
 * <p>Threads: the group's loop.
 */
final class Outbox {
    private record Deferred(long sequence, Effect.Send send) {}

    private final ReplicaState state;
    private final DiskLossRecovery recovery;
    private final ArrayDeque<Deferred> deferred = new ArrayDeque<>();
    private final List<Effect.Send> sendAfterThisStep = new ArrayList<>();
    private List<Effect> effects = new ArrayList<>();

    Outbox(ReplicaState state, DiskLossRecovery recovery) {
        this.state = state;
        this.recovery = recovery;
    }

    void emit(Effect effect) {
        effects.add(effect);
    }

    void alarm(String what) {
        effects.add(new Effect.Alarm(what));
    }

    /** Sends a message at once. It must not promise anything that is not durable. */
    void send(ReplicaId to, Message message) {
        effects.add(new Effect.Send(to, recovery.marked(message)));
    }

    /** Sends a message when all changes up to the end of this step are durable. */
    void sendWhenDurable(ReplicaId to, Message message) {
        sendAfterThisStep.add(new Effect.Send(to, recovery.marked(message)));
    }

    /** Writes the changes of this step. */
    void persist() {
        Durability durability = state.durability;
        if (durability.hasChanges()) {
            emit(durability.write(
                    state.groupId, state.hardState(), state.log.start(), state.log.lastIndex(), state.now()));
        }
        for (Effect.Send send : sendAfterThisStep) {
            deferred.add(new Deferred(durability.sequence(), send));
        }
        sendAfterThisStep.clear();
    }

    /**
     * Sends the messages whose changes are durable. Omits messages of earlier terms and superseded acknowledgements.
     */
    void release() {
        Effect.@Nullable Send ack = null;
        while (!deferred.isEmpty() && deferred.getFirst().sequence() <= state.durability.persistedSequence()) {
            Effect.Send send = deferred.removeFirst().send();
            if (send.message().term() < state.term()) {
                continue;
            }
            if (ack != null && !covers(send, ack)) {
                emit(ack);
            }
            ack = null;
            if (send.message() instanceof Message.AppendResponse response && response.success()) {
                ack = send;
            } else {
                emit(send);
            }
        }
        if (ack != null) {
            emit(ack);
        }
    }

    private static boolean covers(Effect.Send later, Effect.Send earlier) {
        return later.to().equals(earlier.to())
                && later.message() instanceof Message.AppendResponse a
                && earlier.message() instanceof Message.AppendResponse b
                && a.success()
                && a.term() == b.term()
                && a.index() >= b.index()
                && a.round() >= b.round();
    }

    /** Drops all messages that wait for the disk, because the disk has lost data that they rely on. */
    void dropPromises() {
        deferred.clear();
    }

    /** Returns the effects of the step in their order, and begins the next one. */
    List<Effect> takeEffects() {
        if (effects.isEmpty()) {
            return List.of();
        }
        List<Effect> taken = effects;
        effects = new ArrayList<>();
        return taken;
    }
}
