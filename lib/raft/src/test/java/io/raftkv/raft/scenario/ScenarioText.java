package io.raftkv.raft.scenario;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Effect;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite;
import io.raftkv.raft.core.Message;
import java.util.List;
import java.util.SortedSet;
import java.util.stream.Collectors;

/** Prints effects and messages in the format of the scenarios. */
final class ScenarioText implements Effect.Handler, Message.Handler {
    private String text = "";

    private ScenarioText() {}

    static String of(Effect effect) {
        ScenarioText writer = new ScenarioText();
        effect.dispatch(writer);
        return " " + writer.text;
    }

    private static String name(ReplicaId id) {
        return id == null ? "none" : Long.toString(id.server());
    }

    private static String entries(List<Entry> entries) {
        StringBuilder text = new StringBuilder();
        entries.forEach(
                entry -> text.append(' ').append(entry.index()).append('/').append(entry.term()));
        return text.toString();
    }

    @Override
    public void onSend(Effect.Send effect) {
        effect.message().dispatch(effect.to(), this);
        text = "-> " + name(effect.to()) + " " + text;
    }

    @Override
    public void onPersist(Effect.Persist effect) {
        GroupWrite write = effect.write();
        text = "writes";
        if (write.hardState() != null) {
            text += " term " + write.hardState().term() + " vote "
                    + name(write.hardState().votedFor());
        }
        if (write.logStart() != null) {
            text += " start " + write.logStart().index() + "/"
                    + write.logStart().term();
        }
        if (!write.entries().isEmpty()) {
            text += " entries" + entries(write.entries());
        }
    }

    @Override
    public void onTruncated(Effect.Truncated effect) {
        text = "truncates from " + effect.fromIndex();
    }

    @Override
    public void onAppended(Effect.Appended effect) {
        text = "appends " + effect.index() + "/" + effect.term();
    }

    @Override
    public void onProposalRefused(Effect.ProposalRefused effect) {
        text = "refuses: " + effect.reason() + ", leader " + name(effect.leader());
    }

    @Override
    public void onTransferDue(Effect.TransferDue effect) {
        text = "asks to transfer leadership to " + name(effect.to());
    }

    @Override
    public void onTransferStarted(Effect.TransferStarted effect) {
        text = "transfers leadership to " + name(effect.to()) + ": " + effect.trigger();
    }

    @Override
    public void onReadReady(Effect.ReadReady effect) {
        text = "may read at " + effect.index();
    }

    @Override
    public void onReadFailed(Effect.ReadFailed effect) {
        text = "cannot read: " + effect.cause() + ", leader " + name(effect.leader());
    }

    @Override
    public void onRoleChanged(Effect.RoleChanged effect) {
        text = "is " + effect.role() + " in term " + effect.term() + ", leader " + name(effect.leader()) + ": "
                + effect.why();
    }

    @Override
    public void onSendSnapshot(Effect.SendSnapshot effect) {
        text = "needs a snapshot for " + name(effect.to());
    }

    @Override
    public void onTakeChunk(Effect.TakeChunk effect) {
        text = "receives a chunk of the snapshot of " + name(effect.from());
    }

    @Override
    public void onInstall(Effect.Install effect) {
        text = "installs snapshot " + effect.meta().index() + "/"
                + effect.meta().term();
    }

    @Override
    public void onFetch(Effect.Fetch effect) {
        text = "fetches " + effect.from() + ".." + effect.to() + " for " + name(effect.peer());
    }

    @Override
    public void onConfigurationChanged(Effect.ConfigurationChanged effect) {
        text = "configuration at " + effect.index() + ": " + members(effect.configuration());
    }

    /** Prints the voters, in a joint configuration after the old voters, and then the learners. */
    static String members(Configuration configuration) {
        return (configuration.isJoint() ? "joint " + names(configuration.oldVoters()) + " and " : "voters ")
                + names(configuration.voters())
                + (configuration.learners().isEmpty() ? "" : " learners " + names(configuration.learners()))
                + " version " + configuration.mapVersion() + (configuration.hasLeases() ? " leases" : "");
    }

    private static String names(SortedSet<ReplicaId> ids) {
        return ids.stream().map(ScenarioText::name).collect(Collectors.joining(","));
    }

    @Override
    public void onChangeEnded(Effect.ChangeEnded effect) {
        text = "ends a change: " + effect.outcome();
    }

    @Override
    public void onRemoved(Effect.Removed effect) {
        text = "was removed at " + effect.index();
    }

    @Override
    public void onRecoveryEnded(Effect.RecoveryEnded effect) {
        text = "has recovered";
    }

    @Override
    public void onAlarm(Effect.Alarm effect) {
        text = "ALARM: " + effect.what();
    }

    @Override
    public void onRequestVote(ReplicaId from, Message.RequestVote message) {
        text = (message.preVote() ? "PreVote" : "RequestVote") + " term " + message.term() + " last "
                + message.lastLogIndex() + "/" + message.lastLogTerm();
    }

    @Override
    public void onVoteResponse(ReplicaId from, Message.VoteResponse message) {
        text = (message.preVote() ? "PreVoteResponse" : "VoteResponse") + " term " + message.term()
                + (message.granted() ? " granted" : " refused");
    }

    @Override
    public void onAppendEntries(ReplicaId from, Message.AppendEntries message) {
        text = "AppendEntries term " + message.term() + " prev " + message.prevLogIndex() + "/"
                + message.prevLogTerm() + " commit " + message.leaderCommit() + round(message.round())
                + (message.entries().isEmpty() ? "" : " entries" + entries(message.entries()));
    }

    private static String round(long round) {
        return round == 0 ? "" : " round " + round;
    }

    @Override
    public void onAppendResponse(ReplicaId from, Message.AppendResponse message) {
        String hint = message.success() ? "" : " hint " + message.hintIndex() + "/" + message.hintTerm();
        text = "AppendResponse term " + message.term() + (message.success() ? " match " : " refused ") + message.index()
                + hint + round(message.round())
                + (message.unappliedBytes() == 0 ? "" : " unapplied " + message.unappliedBytes());
    }

    @Override
    public void onInstallSnapshot(ReplicaId from, Message.InstallSnapshot message) {
        text = "InstallSnapshot term " + message.term() + " of "
                + message.meta().index();
    }

    @Override
    public void onSnapshotResponse(ReplicaId from, Message.SnapshotResponse message) {
        text = "SnapshotResponse term " + message.term() + " of " + message.snapshotIndex();
    }

    @Override
    public void onHibernate(ReplicaId from, Message.Hibernate message) {
        text = "Sleep term " + message.term() + " last " + message.lastLogIndex() + "/" + message.lastLogTerm();
    }

    @Override
    public void onTimeoutNow(ReplicaId from, Message.TimeoutNow message) {
        text = "TimeoutNow term " + message.term();
    }

    @Override
    public void onRemoved(ReplicaId from, Message.Removed message) {
        text = "Removed term " + message.term() + " at " + message.configurationIndex();
    }

    @Override
    public void onRemovedResponse(ReplicaId from, Message.RemovedResponse message) {
        text = "RemovedResponse term " + message.term() + " at " + message.configurationIndex();
    }

    @Override
    public void onForward(ReplicaId from, Message.Forward message) {
        throw new IllegalStateException("only drivers send this message");
    }

    @Override
    public void onForwardResponse(ReplicaId from, Message.ForwardResponse message) {
        throw new IllegalStateException("only drivers send this message");
    }

    @Override
    public void onReadIndex(ReplicaId from, Message.ReadIndex message) {
        text = "ReadIndex " + message.runId() + "." + message.id();
    }

    @Override
    public void onReadIndexResponse(ReplicaId from, Message.ReadIndexResponse message) {
        text = "ReadIndexResponse " + message.runId() + "." + message.id() + " at " + message.index();
    }

    @Override
    public void onRecoveringResponse(ReplicaId from, Message.RecoveringResponse message) {
        onAppendResponse(from, message.reply());
        text = "recovering " + text;
    }

    @Override
    public void onOtherGroup(ReplicaId from, Message.OtherGroup message) {
        text = "OtherGroup";
    }

    @Override
    public void onRecovered(ReplicaId from, Message.Recovered message) {
        text = "Recovered term " + message.term() + " at " + message.index();
    }
}
