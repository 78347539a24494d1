package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.RespClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the work of the leader that no client asks for: it writes the first entries of a service, makes the roster and the Raft group
 * agree, and enables new codecs. All progress is in the log, so each later leader continues.
 * A failed step is repeated by the next {@link #advance}.
 *
 * <p>Threads: the loop.
 */
final class Steward {
    private static final Logger LOG = LoggerFactory.getLogger(Steward.class);

    private final LocalMember self;
    private final ServiceState<?, ?, ?> state;
    private final Gossip gossip;
    /** By version of the codecs, the commit index since which all members have it. */
    private final Map<Integer, Long> upgradedAt = new HashMap<>();

    private boolean isProposing;
    /** The change of the group that is in progress. */
    private @Nullable GroupGoal pending;
    /** Why the last step has failed; null if it has not. */
    private @Nullable String lastFailure;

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
            lastFailure = null;
            upgradedAt.clear();
            return;
        }
        Roster roster = self.applied();
        if (roster == null) {
            propose(group, () -> group.enable(ServiceState.LAYOUT)
                    .thenCompose(done ->
                            group.enable(state.featureOf(state.versions().get(0))))
                    .thenCompose(done -> group.propose(ServiceState.command(first))));
            return;
        }
        GroupStatus status = group.status();
        if (isSettled(status)) {
            align(group, roster, status.configuration());
        }
        for (int version : state.versions()) {
            if (version > state.enabledVersion() && whyNotEnabled(group, roster, version) == null) {
                propose(group, () -> group.enable(state.featureOf(version)));
            }
        }
    }

    private void align(RaftGroup group, Roster roster, Configuration configuration) {
        List<Roster.Member> allowed = roster.allowedBy(configuration);
        GroupGoal goal = GroupGoal.of(roster, configuration, gossip::hasFailed);
        boolean isDue = !goal.isReachedBy(configuration) && !goal.hasMembersOf(pending);
        if (!allowed.equals(roster.members()) || hasRival(roster) || (isDue && goal.isStale(configuration, pending))) {
            propose(
                    group,
                    () -> Completion.stage(
                            done -> group.proposeUsingReserve(ServiceState.command(roster.next(allowed)), done)));
        } else if (isDue) {
            pending = goal;
            group.changeMembers(goal.voters(), goal.learners(), goal.version()).whenComplete((done, failure) -> {
                if (goal.equals(pending)) {
                    pending = null;
                    note(failure);
                }
            });
        }
    }

    /**
     * Returns whether a member would not adopt the applied roster. It has one from entries that a recovery has given up, so the log must
     * overtake that version. If the member has only applied an entry before the leader, the log ignores the further roster.
     */
    private boolean hasRival(Roster applied) {
        return Stream.concat(
                        Stream.ofNullable(self.roster()),
                        gossip.reports().stream().map(Report::roster))
                .anyMatch(other -> other != null
                        && other.serviceId() == applied.serviceId()
                        && other.version() >= applied.version()
                        && !other.equals(applied));
    }

    /** Returns why the group of this leader differs from the roster, for people. Empty if it does not, or if this member does not lead. */
    String obstacle() {
        RaftGroup group = self.group();
        Roster roster = self.applied();
        if (group == null || roster == null || !group.isLeader()) {
            return "";
        }
        GroupStatus status = group.status();
        if (isReached(status, roster)) {
            return "";
        }
        Configuration configuration = status.configuration();
        List<String> reasons = new ArrayList<>();
        for (Roster.Member member : roster.members()) {
            ReplicaId replica = member.replicaIn(configuration);
            if (member.part() == Roster.Part.REMOVED && configuration.members().contains(replica)) {
                reasons.add(member.address() + " is leaving");
            } else if (member.part() == Roster.Part.VOTER
                    && (!configuration.isVoter(replica) || status.silent().contains(replica))) {
                reasons.add(progressOf(member, status));
            }
        }
        if (lastFailure != null) {
            reasons.add("the last step has failed: " + lastFailure);
        }
        return String.join("; ", reasons);
    }

    /** Returns how far a member has followed this leader, for people. */
    String progressOf(Roster.Member member, GroupStatus status) {
        Long received = status.matchIndex().get(member.replicaIn(status.configuration()));
        if (gossip.hasFailed(member)) {
            return member.address() + " is down (start it, or remove it)";
        }
        return member.address()
                + (received == null
                        ? " waits for its turn"
                        : " has received " + received + " of " + status.commitIndex() + " entries");
    }

    /** Returns whether the configuration is committed, and not joint. */
    static boolean isSettled(GroupStatus status) {
        return !status.configuration().isJoint() && status.configurationIndex() <= status.commitIndex();
    }

    private static boolean isReached(GroupStatus status, Roster roster) {
        return isSettled(status)
                && GroupGoal.of(roster, status.configuration(), member -> false).isReachedBy(status.configuration());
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

    private void note(@Nullable Throwable failure) {
        // The next leader completes a step of unknown outcome.
        String why = failure == null || RespClient.causeOf(failure) instanceof RaftException.OutcomeUnknown
                ? null
                : Links.reason(failure);
        if (why != null && !why.equals(lastFailure)) {
            LOG.warn("a step of the leader of {} has failed, and is repeated: {}", state.name(), why);
        }
        lastFailure = why;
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
        isFounded = isFounded || roster().version() > 1 || isReached(group.status(), roster());
        if (!isFounded) {
            throw new Wire.Refusal(Wire.TRY_AGAIN, "the service waits for its founders " + roster().addresses());
        }
        return group;
    }

    /** Refuses the request unless all members can execute a command of this version of the codecs. */
    void requireCodecs(RaftGroup group, int version) {
        if (!state.isEnabled(version)) {
            String why = whyNotEnabled(group, roster(), version);
            if (why == null) {
                propose(group, () -> group.enable(state.featureOf(version)));
            } else {
                gossip.exchange();
            }
            throw new Wire.Refusal(
                    Wire.TRY_AGAIN, why == null ? "the codecs of version " + version + " are being enabled" : why);
        } else if (version < state.enabledVersion()) {
            for (Report report : gossip.reports()) {
                if (report.state() != MemberStatus.State.STOPPED
                        && !report.codecs().contains(version)) {
                    throw new Wire.Refusal(
                            Wire.TRY_AGAIN,
                            self.addressOf(report.id()) + " no longer accepts the codecs of version " + version
                                    + "; upgrade this client");
                }
            }
        }
    }

    /** Returns null if all members have this version, and have applied the log with it. Until then, one that fails can go back. */
    private @Nullable String whyNotEnabled(RaftGroup group, Roster roster, int version) {
        String rule = "the codecs of version " + version + " can be used when all members have them; ";
        long index = upgradedAt.computeIfAbsent(version, none -> group.status().commitIndex());
        String late = null;
        for (Roster.Member member : roster.active()) {
            Report report = gossip.reportOf(member);
            if (report == null || !report.codecs().contains(version)) {
                upgradedAt.remove(version);
                return rule + member.address() + (report == null ? " is unreachable" : " has " + report.codecs());
            } else if (report.state() == MemberStatus.State.STOPPED) {
                late = rule + member.address() + " has stopped";
            } else if (report.appliedIndex() < index) {
                late = rule + member.address() + " has applied " + report.appliedIndex() + " of " + index + " entries";
            }
        }
        return late;
    }
}
