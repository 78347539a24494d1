package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftGroup;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the work of the leader that no client asks for: it writes the first entries of a service, and changes the Raft group to match
 * the roster. All progress is in the log, so each later leader continues. A failed step is repeated by the next {@link #advance}.
 *
 * <p>Threads: the loop.
 */
final class Steward {
    private static final Logger LOG = LoggerFactory.getLogger(Steward.class);

    private final LocalMember self;
    private final ServiceState<?, ?, ?> state;
    private final Gossip gossip;

    private boolean isProposing;
    /** The version of the roster whose change is in progress; 0 if there is none. */
    private long changing;

    private boolean isFounded;

    Steward(LocalMember self, ServiceState<?, ?, ?> state, Gossip gossip) {
        this.self = self;
        this.state = state;
        this.gossip = gossip;
    }

    void advance() {
        RaftGroup group = self.group();
        Roster first = self.roster();
        if (group == null || first == null || !group.isLeader()) {
            return;
        }
        Roster roster = self.applied();
        if (roster == null) {
            propose(group, () -> group.enable(ServiceState.LAYOUT)
                    .thenCompose(done ->
                            group.enable(state.featureOf(state.versions().get(0))))
                    .thenCompose(done -> group.propose(ServiceState.command(first))));
        } else if (changing != roster.version() && !isReached(group, roster)) {
            changing = roster.version();
            group.changeMembers(
                            roster.replicas(Roster.Part.VOTER), roster.replicas(Roster.Part.READONLY), roster.version())
                    .whenComplete((done, failure) -> {
                        changing = changing == roster.version() ? 0 : changing;
                        note(failure);
                    });
        }
    }

    /** Returns whether the configuration is committed, and not joint. */
    static boolean isSettled(GroupStatus status) {
        return !status.configuration().isJoint() && status.configurationIndex() <= status.commitIndex();
    }

    private static boolean isReached(RaftGroup group, Roster roster) {
        GroupStatus status = group.status();
        Configuration configuration = status.configuration();
        return isSettled(status)
                && configuration.voters().equals(roster.replicas(Roster.Part.VOTER))
                && configuration.learners().equals(roster.replicas(Roster.Part.READONLY));
    }

    private void propose(RaftGroup group, Supplier<CompletionStage<?>> entries) {
        if (!isProposing) {
            isProposing = true;
            entries.get()
                    .whenCompleteAsync(
                            (done, failure) -> {
                                isProposing = false;
                                note(failure);
                            },
                            group.loop());
        }
    }

    private static void note(@Nullable Throwable failure) {
        if (failure != null) {
            LOG.debug("a step of the leader has failed, and is repeated: {}", failure.toString());
        }
    }

    /** Returns the replica if it leads, or refuses the request. */
    RaftGroup leader() {
        RaftGroup group = self.replica();
        if (!group.isLeader()) {
            HostPort leader = self.leaderAddress();
            throw new Wire.Refusal(Wire.NOT_LEADER, leader == null ? "there is no leader" : "ask " + leader);
        }
        return group;
    }

    /** Returns the applied roster of the leader, or refuses the request. */
    Roster roster() {
        Roster roster = self.applied();
        if (roster == null) {
            throw new Wire.Refusal(Wire.TRY_AGAIN, "the service is being founded");
        }
        return roster;
    }

    /** Like {@link #leader}. A new service takes commands only when all its founders vote, so that no command has a single copy. */
    RaftGroup leaderForCommands() {
        RaftGroup group = leader();
        isFounded = isFounded || roster().version() > 1 || isReached(group, roster());
        if (!isFounded) {
            throw new Wire.Refusal(Wire.TRY_AGAIN, "the service waits for its founders " + roster().addresses());
        }
        return group;
    }

    /** Refuses the request unless the log has enabled this version of the codecs. Enables it if all members have it. */
    void requireCodecs(RaftGroup group, int version) {
        if (state.isEnabled(version)) {
            return;
        }
        for (Roster.Member member : roster().active()) {
            Report report = gossip.reportOf(member);
            if (report == null || !report.codecs().contains(version)) {
                throw new Wire.Refusal(
                        Wire.TRY_AGAIN,
                        "the codecs of version " + version + " can be used when all members have them; "
                                + member.address() + (report == null ? " is unreachable" : " has " + report.codecs()));
            }
        }
        propose(group, () -> group.enable(state.featureOf(version)));
        throw new Wire.Refusal(Wire.TRY_AGAIN, "the codecs of version " + version + " are being enabled");
    }
}
