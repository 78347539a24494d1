package io.raftkv.raft.driver;

import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.core.Effect;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.UserCode;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Holds requests to change the members of one group until the core reports their outcome. Threads: the group's event
 * loop, except {@link #newToken}.
 */
final class PendingMemberChanges {
    private final RaftCore core;
    private final long groupId;
    private final AtomicLong tokens = new AtomicLong();
    private final Map<Long, Completion> waiting = new TreeMap<>();

    PendingMemberChanges(Replica replica) {
        this.core = replica.core();
        this.groupId = replica.groupId();
    }

    /** Returns a new number that identifies a request. Threads: any. */
    long newToken() {
        return tokens.getAndIncrement();
    }

    /** Adds a request that is given to the core. */
    void add(long token, Completion completion) {
        waiting.put(token, completion);
    }

    void ended(Effect.ChangeEnded effect) {
        Completion completion = waiting.remove(effect.token());
        if (completion == null) {
            return;
        }
        RaftException failure = failure(effect);
        if (failure == null) {
            UserCode.succeed(completion, null);
        } else {
            UserCode.fail(completion, failure);
        }
    }

    private @Nullable RaftException failure(Effect.ChangeEnded effect) {
        return switch (effect.outcome()) {
            case DONE -> null;
            case NOT_LEADER -> new RaftException.NotLeader(effect.leader());
            case UNDER_WAY -> new RaftException.Busy("another change of group " + groupId + " is in progress", 500);
            case STALE_VERSION ->
                new RaftException.ChangeRefused("group " + groupId + " follows map version "
                        + core.configuration().mapVersion() + " already; use a larger version");
            case RETIRED_REPLICA ->
                new RaftException.ChangeRefused(
                        "group " + groupId
                                + " has already removed this replica or a later one of its server; add it with the next incarnation");
            case VOTER_AS_READ_ONLY ->
                new RaftException.ChangeRefused("a voter of group " + groupId
                        + " cannot become read-only; remove it, and add its server with the next incarnation");
            case ABORTED -> new RaftException.ChangeRefused("the change of group " + groupId + " was aborted");
            case TOO_LATE ->
                new RaftException.ChangeRefused(
                        "group " + groupId
                                + " already has a joint configuration; the change can no longer be aborted, and will be completed");
            case LEADERSHIP_LOST ->
                new RaftException.OutcomeUnknown(
                        "leadership of group " + groupId + " was lost before its change ended");
        };
    }

    /** Fails all requests. */
    void close(String why) {
        UserCode.fail(waiting.values(), new RaftException.OutcomeUnknown(why));
        waiting.clear();
    }
}
