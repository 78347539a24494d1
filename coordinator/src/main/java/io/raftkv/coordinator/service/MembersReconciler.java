package io.raftkv.coordinator.service;

import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorMembers;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.MembershipGoal;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the members of the Raft group until they match the {@link CoordinatorMembers#target}, and then completes the change by a
 * command. Runs on the leader. All data that it needs is replicated, so the next leader continues at any step.
 *
 * <p>Threads: the group's loop.
 */
final class MembersReconciler {
    private static final Logger LOG = LoggerFactory.getLogger(MembersReconciler.class);

    private final RaftGroup group;
    private final CoordinatorState state;
    private final DiscoveredPeers peers;
    private boolean leading;
    /** The voters of the pending request to the group; null if there is none. */
    private @Nullable SortedSet<ReplicaId> asked;

    private boolean aborting;
    private boolean writing;
    /** The failure that was logged last, so that a repeated failure is logged once. */
    private String lastFailure = "";

    MembersReconciler(RaftGroup group, CoordinatorState state, DiscoveredPeers peers) {
        this.group = group;
        this.state = state;
        this.peers = peers;
    }

    /** @param now whether this node leads and has applied all earlier commands */
    void leading(boolean now) {
        leading = now;
        lastFailure = "";
    }

    /** Returns whether a change is under way, whose steps the state does not show. */
    boolean isBusy() {
        return leading && state.coordinatorMembers().change() != null;
    }

    /** Takes the next step. To be called after each change of the state, often while {@link #isBusy}, and otherwise each second. */
    void tick() {
        if (!leading || writing) {
            return;
        }
        CoordinatorMembers nodes = state.coordinatorMembers();
        CoordinatorMembers.Change change = nodes.change();
        if (change == null) {
            updateChangedNode(nodes);
            return;
        }
        Configuration current = group.status().configuration();
        SortedSet<Long> target = nodes.target().stream().map(Node::id).collect(Collectors.toCollection(TreeSet::new));
        MembershipGoal goal = new MembershipGoal(target, change.version());
        boolean isAtRest =
                asked == null && !current.isJoint() && current.learners().isEmpty();
        if (isAtRest && (change.cancelled() || goal.isReached(current))) {
            complete(change, current);
        } else if (change.cancelled()) {
            abort();
        } else if (goal.next(current, asked) == MembershipGoal.Step.CHANGE) {
            ask(goal.voters(current), goal.version());
        }
    }

    private void ask(SortedSet<ReplicaId> voters, long version) {
        asked = voters;
        group.changeMembers(voters, version, new Step(() -> asked = null));
    }

    /** Aborts the change, which is possible while the new node is a learner. Later, the change completes nevertheless. */
    private void abort() {
        if (!aborting) {
            aborting = true;
            group.abortChange(new Step(() -> aborting = false));
        }
    }

    private void complete(CoordinatorMembers.Change change, Configuration current) {
        List<Long> voters = current.voters().stream().map(ReplicaId::server).toList();
        LOG.info(
                "change {} of the coordinator's nodes is complete; the coordinator has {} nodes now",
                change.version(),
                voters.size());
        write(new Command.CompleteNodeChange(change.version(), voters));
    }

    /** Writes the new address or feature level of a member that was restarted with another one. */
    private void updateChangedNode(CoordinatorMembers nodes) {
        for (NodeAnnouncement announcement : peers.announcements()) {
            Node member = nodes.node(announcement.id());
            boolean changed = announcement.stage() == NodeAnnouncement.Stage.MEMBER
                    && member != null
                    && !member.equals(announcement.node())
                    && announcement.node().level() >= state.level();
            if (changed && nodes.all().stream().noneMatch(other -> isAnother(other, announcement.node()))) {
                LOG.info(
                        "coordinator node {} was restarted with the address {} and feature level {}; updating the list of nodes",
                        member,
                        announcement.node().address(),
                        announcement.node().level());
                write(new Command.UpdateNode(announcement.node()));
                return;
            }
        }
    }

    private static boolean isAnother(Node other, Node node) {
        return other.id() != node.id() && other.address().equals(node.address());
    }

    private void write(Command command) {
        writing = true;
        group.propose(SessionCommand.plain(CommandCodec.encode(command)), new Step(() -> writing = false));
    }

    /** One attempt. After a failure, the next tick tries again, on this node or on the next leader. */
    private final class Step implements Completion {
        private final Runnable ended;

        Step(Runnable ended) {
            this.ended = ended;
        }

        @Override
        public void succeeded(@Nullable Object result) {
            ended.run();
            if (result instanceof RespValue.Error refused) {
                log(refused.message());
            }
        }

        @Override
        public void failed(RaftException failure) {
            ended.run();
            log(String.valueOf(failure.getMessage()));
        }

        private void log(String failure) {
            if (!failure.equals(lastFailure)) {
                lastFailure = failure;
                LOG.info("could not change the coordinator's nodes ({}); retrying", failure);
            }
        }
    }
}
