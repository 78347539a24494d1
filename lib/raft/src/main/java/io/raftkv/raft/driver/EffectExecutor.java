package io.raftkv.raft.driver;

import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Effect;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.replica.Replica;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the effects of the core of one replica, in their order. Most effects are passed to the part that is
 * responsible.
 *
 * <p>Threads: the group's event loop.
 */
final class EffectExecutor implements Effect.Handler, LogWrites.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(EffectExecutor.class);
    private static final long MARK_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ReplicaParts parts;
    private final Replica replica;
    private final RaftCore core;
    private final NodeResources node;
    private final LogWrites writes;
    private final OutboundMessages messages;
    private final RaftObserver observer;
    private final long groupId;
    private final ReplicaId self;
    private boolean wasLeader;

    EffectExecutor(ReplicaParts parts, NodeResources node, LoopScheduler scheduler) {
        this.parts = parts;
        this.replica = parts.replica;
        this.core = replica.core();
        this.node = node;
        this.writes = scheduler.writes();
        this.messages = scheduler.messages();
        this.observer = replica.observer();
        this.groupId = replica.groupId();
        this.self = replica.self();
    }

    @Override
    public void onSend(Effect.Send effect) {
        send(effect.to(), effect.message());
    }

    /** Sends a message at the end of the loop iteration. */
    void send(ReplicaId to, Message message) {
        if (parts.gate.isOpen()) {
            messages.add(groupId, self, to, parts.memory.withOwnMemory(parts.admission.withBacklog(message)));
        }
    }

    @Override
    public void onPersist(Effect.Persist effect) {
        writes.add(effect.write(), effect.sequence(), this);
        if (effect.write().logStart() != null) {
            parts.retention.logStartMoves(effect.sequence(), core.snapshot().index());
        }
        effect.write().entries().forEach(entry -> observer.appended(groupId, self, entry));
        HardState state = effect.write().hardState();
        if (state != null && state.votedFor() != null) {
            observer.voted(groupId, self, core.term(), state.votedFor());
        }
    }

    @Override
    public void persisted(long sequence) {
        parts.retention.persisted(sequence);
        replica.input(new Input.Persisted(sequence));
    }

    @Override
    public void onTruncated(Effect.Truncated effect) {
        observer.truncated(groupId, self, effect.fromIndex());
        parts.proposals.failFrom(effect.fromIndex());
    }

    @Override
    public void onAppended(Effect.Appended effect) {
        parts.proposals.appended(effect);
        replica.metrics().appended(effect.index());
    }

    @Override
    public void onProposalRefused(Effect.ProposalRefused effect) {
        parts.proposals.refused(effect);
    }

    @Override
    public void onReadReady(Effect.ReadReady effect) {
        parts.reads.ready(effect);
    }

    @Override
    public void onReadFailed(Effect.ReadFailed effect) {
        parts.reads.failed(effect);
    }

    @Override
    public void onRoleChanged(Effect.RoleChanged effect) {
        LOG.debug(
                "group {} {}: {} in term {}, leader {}: {}",
                groupId,
                self,
                effect.role(),
                effect.term(),
                Message.name(effect.leader()),
                effect.why());
        replica.metrics().role(effect.role() == Role.LEADER, effect.term());
        parts.forwarder.failAll("group " + groupId + " has another leader, or none");
        if (effect.role() == Role.LEADER) {
            observer.becameLeader(groupId, self, effect.term(), core.lastIndex());
            parts.proposals.becameLeader(effect.term());
        } else if (wasLeader) {
            observer.steppedDown(groupId, self, effect.term());
            parts.proposals.steppedDown(effect.term());
        }
        if (effect.role() == Role.LEARNER) {
            // A replica that is not a voter may never receive the entries of its proposals.
            parts.proposals.failUncommitted();
        }
        wasLeader = effect.role() == Role.LEADER;
    }

    @Override
    public void onSendSnapshot(Effect.SendSnapshot effect) {
        parts.sender.start(effect.to(), effect.term());
    }

    @Override
    public void onTakeChunk(Effect.TakeChunk effect) {
        parts.receiver.receive(effect.from(), effect.message());
    }

    @Override
    public void onInstall(Effect.Install effect) {
        parts.applier.installed(effect.meta());
    }

    @Override
    public void onFetch(Effect.Fetch effect) {
        parts.fetcher.fetch(effect);
    }

    @Override
    public void onTransferDue(Effect.TransferDue effect) {
        parts.transfer.request(effect.to());
    }

    @Override
    public void onTransferStarted(Effect.TransferStarted effect) {
        LOG.info("group {} {}: transferring leadership to {} ({})", groupId, self, effect.to(), effect.trigger().text);
        observer.transferStarted(groupId, self, effect.to(), effect.trigger());
    }

    @Override
    public void onConfigurationChanged(Effect.ConfigurationChanged effect) {
        if (core.role() == Role.LEADER) {
            LOG.info("group {}: new configuration at index {}: {}", groupId, effect.index(), effect.configuration());
        }
        parts.memory.configurationChanged();
        observer.configurationChanged(groupId, self, effect.index(), effect.configuration());
    }

    @Override
    public void onChangeEnded(Effect.ChangeEnded effect) {
        parts.memberChanges.ended(effect);
    }

    @Override
    public void onRemoved(Effect.Removed effect) {
        LOG.info("group {} {}: removed from the group at index {}", groupId, self, effect.index());
        observer.removed(groupId, self, effect.index());
        parts.leader.removed(effect.index());
    }

    @Override
    public void onRecoveryEnded(Effect.RecoveryEnded effect) {
        LOG.info("group {} {}: has recovered from its peers; it votes again", groupId, self);
        observer.recoveryEnded(groupId, self);
        deleteMark(node.folder().loss(groupId));
    }

    /** Repeats after a failure. With the mark, the replica would not vote after a restart, until a leader has confirmed its log. */
    private void deleteMark(long loss) {
        if (replica.isClosed()) {
            return;
        }
        replica.inBackground(
                node.options().fileExecutor(),
                () -> {
                    node.folder().recovered(groupId, loss);
                    return groupId;
                },
                done -> {},
                failure -> {
                    LOG.warn(
                            "group {}: could not delete its recovery mark, and tries again: {}",
                            groupId,
                            failure.toString());
                    replica.loop().schedule(MARK_PAUSE_NANOS, () -> deleteMark(loss));
                });
    }

    @Override
    public void onAlarm(Effect.Alarm effect) {
        LOG.error("group {} {}: {}", groupId, self, effect.what());
        replica.metrics().dropped(effect.what());
        observer.dropped(effect.what());
    }
}
