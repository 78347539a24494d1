package io.raftkv.raft;

import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This server's replica of one group.
 *
 * <pre>{@code
 * group.propose(command).thenAccept(results::add);     // on the leader; completes when a majority has the command on disk
 * group.read(counter::value).thenAccept(results::add); // on the leader; linearizable
 * }</pre>
 *
 * <p>Threads: any, unless stated otherwise. A call from the group's own event loop takes effect without a thread
 * switch.
 */
public interface RaftGroup {
    /** Returns the id of the group. It is the same on all servers. */
    long id();

    /** Returns the id of this replica. */
    ReplicaId self();

    /** Returns the event loop that runs the group, and its state machine unless that has a {@link StateMachine#executor}. */
    EventLoop loop();

    /**
     * Proposes a command. Only the leader accepts it; other replicas fail with {@link RaftException.NotLeader}.
     *
     * <p>All commands proposed in one iteration of the event loop share one log entry.
     *
     * @param command owned by the group from now on
     * @param completion receives the result of {@link StateMachine#apply}, after the command was committed and applied
     *     here
     */
    void propose(Bytes command, Completion completion);

    /** Like {@link #propose(Bytes, Completion)}. The stage fails with a {@link RaftException}. */
    default CompletionStage<@Nullable Object> propose(Bytes command) {
        return Completion.stage(completion -> propose(command, completion));
    }

    /**
     * Like {@link #propose(Bytes, Completion)}, for a command that frees space or that reads need. The command is also accepted
     * while disks are nearly full, until half of {@link RaftOptions#reserveBytes} is in use.
     */
    default void proposeUsingReserve(Bytes command, Completion completion) {
        propose(command, completion);
    }

    /**
     * Proposes a command on any replica. If another replica leads, this one sends the command to the leader, once,
     * without retries. This costs a round trip: send the command to the leader directly if latency matters.
     *
     * <p>The failures are those of {@link #propose(Bytes, Completion)}. {@link RaftException.OutcomeUnknown} also
     * occurs if the leader changes meanwhile, or does not reply within four election time-outs (4.8 s by default).
     *
     * @param completion receives the result that {@link StateMachine#apply} returned on the leader, transported by
     *     {@link StateMachine#resultCodec}. This replica may not have applied the command yet, but later reads on it
     *     see the command
     * @throws UnsupportedOperationException if the state machine has no result codec
     */
    void forward(Bytes command, Completion completion);

    /** Like {@link #forward(Bytes, Completion)}. The stage fails with a {@link RaftException}. */
    default CompletionStage<@Nullable Object> forward(Bytes command) {
        return Completion.stage(completion -> forward(command, completion));
    }

    /**
     * Writes into the log that the group uses a feature from now on, such as a second codec. Only the leader can do this. The call is
     * idempotent, and cannot be undone. Each replica calls {@link StateMachine#featuresChanged}, or stops if its state machine does
     * not {@linkplain StateMachine#supports support} the feature. So upgrade all replicas first.
     *
     * @param feature 1 to 255 bytes
     * @return fails as {@link #proposeUsingReserve} does
     */
    default CompletionStage<@Nullable Object> enable(String feature) {
        // A default, so that implementations in programs for earlier releases still compile.
        throw new UnsupportedOperationException(getClass().getName() + " cannot enable features");
    }

    /**
     * Completes with null as soon as the state machine contains every write that was acknowledged before this call
     * (ReadIndex, Raft §6.4). The completion runs where the state machine runs; what it reads there is linearizable.
     *
     * <p>Only the leader can do this. Other replicas fail with {@link RaftException.NotLeader}.
     */
    void read(Completion completion);

    /**
     * Like {@link #read(Completion)}, and returns the result of {@code query}. The query runs where the state machine runs and
     * must be quick.
     *
     * @return fails with a {@link RaftException}, or with the exception that {@code query} threw
     */
    default <T extends @Nullable Object> CompletionStage<T> read(Supplier<T> query) {
        return read(ReadMode.LEADER, query);
    }

    /**
     * Reads in the given mode. Reads have no effects, so they can be repeated after any failure.
     *
     * <p>{@link RaftException.NotLeader} names the leader, if one is known. {@link RaftException.Busy} occurs after
     * about one election time-out if the leader does not reply to this replica.
     *
     * @param query runs where the state machine runs, when the state is recent enough; may only read from the state machine
     * @param completion receives the result of {@code query}, or {@link RaftException.QueryFailed} if it threw
     */
    void read(ReadMode mode, Supplier<? extends @Nullable Object> query, Completion completion);

    /** Like {@link #read(Supplier)}, in the given mode. */
    default <T extends @Nullable Object> CompletionStage<T> read(ReadMode mode, Supplier<T> query) {
        return Completion.stage(completion -> read(mode, query, completion));
    }

    /**
     * Returns the state of the group as this replica sees it. On the event loop this is the present state. On other
     * threads role, term and leader are those of the last loop iteration, and the other values can be one heartbeat
     * older.
     *
     * <p>Do not use {@code status().term()} as a fencing token, because another replica may already lead in a later
     * term. A fencing token must come out of the log, for example as the result of a command.
     */
    GroupStatus status();

    /** Returns the leader as of the last loop iteration, or null if none is known. Cheap. */
    @Nullable
    ReplicaId leader();

    /**
     * Returns whether this replica led and served requests in the last loop iteration. Cheap; may be out of date on
     * return.
     */
    boolean isLeader();

    /**
     * Returns the present cluster time in milliseconds since 1970: the latest time that the clocks of a majority of the
     * voters have reached. On the leader, it is never less than an earlier result or the time of an entry, and later
     * entries have at least this time. So a deadline that has passed by this time has also passed by the time of the next
     * entry.
     *
     * <p>Other replicas return their own estimate, which may differ from that of the leader. It may be as old as the last
     * entry if this server has received no messages from the voters.
     *
     * <p>Cheap. Threads: the event loop, or the {@link StateMachine#executor}. There the result can be some ms late.
     */
    long clusterTimeMs();

    /**
     * Returns whether the group has too little memory: no majority can be formed without members that have reported
     * full memory. The leader should then refuse commands that need memory, because a majority could not store their
     * effects.
     *
     * <p>The value is as old as the last acknowledgements. In a hibernating group, {@link #read(Completion)} updates
     * it. Cheap.
     */
    default boolean lacksMemory() {
        return false;
    }

    /**
     * Returns whether any follower has reported {@link MemoryState#FULL}, even if a majority does not need it. A cache should then
     * shrink, before that follower is exhausted and gets no more entries. As old and as cheap as {@link #lacksMemory}.
     */
    default boolean hasFullMember() {
        return false;
    }

    /**
     * Returns whether this leader has had no majority with free disk space for three election time-outs. Proposals fail with
     * {@link RaftException.Busy} from the beginning of a shortage. After this time, an early retry is unlikely to succeed. Cheap.
     */
    default boolean lacksDiskSpace() {
        return false;
    }

    /**
     * Transfers leadership to {@code target}, if this replica leads (Raft §3.10). Proposals fail with
     * {@link RaftException.TransferInProgress} meanwhile.
     *
     * <p>The attempt ends after one election time-out at the latest; {@link GroupListener#leaderChanged} reports a new
     * leader. The call is ignored while another transfer is in progress. If another replica is
     * {@linkplain #preferLeader preferred}, leadership returns to that replica after a while.
     */
    void transferLeadership(ReplicaId target);

    /**
     * Sets the replica that should lead the group. Use this to spread the leaders of many groups over the servers.
     *
     * <p>The preference is a hint to this replica. It is neither replicated nor stored, so set the same preference on
     * all replicas, and again after a restart. If it is set right after the group was opened, the preferred replica
     * usually wins the first election.
     *
     * <p>A leader that is not preferred transfers leadership when all of this is true:
     *
     * <ul>
     *   <li>The preferred replica is a voter, is connected, has almost the whole log, and has disk space and memory.
     *   <li>No membership change is in progress, and no other group of this server is transferring its leadership.
     *   <li>The leader has led for two election time-outs (2.4 s by default), or for 20 if it took over by a transfer
     *       itself. After a transfer that failed it waits for ten. Each failure of the preferred leader doubles the two
     *       time-outs, up to 256 (5 min). The effect wears off.
     * </ul>
     *
     * @param replica null for no preference; a replica that is not a voter is ignored until it is one
     */
    void preferLeader(@Nullable ReplicaId replica);

    /**
     * Makes {@code voters} the voters of the group, whatever the voters are now (Raft §4.3). Only the leader can do
     * this. The group serves requests all the while.
     *
     * <p>New voters first receive the log as learners. Then decisions need a majority of the old and of the new voters,
     * and finally of the new voters only. Several replicas are replaced one after the other
     * ({@link RaftOptions#maxJoining}), the leader last.
     *
     * <p>The call is idempotent. After {@link RaftException.OutcomeUnknown}, repeat it on the present leader. This
     * failure also occurs when the leader itself leaves the group.
     *
     * @param voters not empty, each server once. {@link RaftException.ChangeRefused} if one of the ids was a member
     *     before, even as a learner of an aborted change: give its server the next incarnation
     * @param mapVersion version of the plan that requires these voters. {@link RaftException.ChangeRefused} if it is not
     *     larger than that of the current configuration, so that an old plan cannot undo a newer one
     * @param completion receives null when the final configuration is committed. If these are the voters already, a majority
     *     confirms the leader, and the group refuses older versions from then on; this version stays unused.
     *     {@link RaftException.Busy} while a change to other voters is in progress
     */
    void changeMembers(SortedSet<ReplicaId> voters, long mapVersion, Completion completion);

    /** Like {@link #changeMembers(SortedSet, long, Completion)}. The stage fails with a {@link RaftException}. */
    default CompletionStage<@Nullable Object> changeMembers(SortedSet<ReplicaId> voters, long mapVersion) {
        return Completion.stage(completion -> changeMembers(voters, mapVersion, completion));
    }

    /**
     * Like {@link #changeMembers(SortedSet, long)}, and keeps {@code readOnly} as learners. They receive the log and serve
     * {@link ReadMode#ANY}, but never vote or lead. Other learners are removed, also by the calls without this argument and by
     * {@link #abortChange}. A change in progress with a smaller {@code mapVersion} ends, unless the group refuses this one.
     *
     * @param readOnly may become voters later. {@link RaftException.ChangeRefused} if one of them is a voter now
     */
    default CompletionStage<@Nullable Object> changeMembers(
            SortedSet<ReplicaId> voters, SortedSet<ReplicaId> readOnly, long mapVersion) {
        // A default, so that implementations in programs for earlier releases still compile.
        throw new UnsupportedOperationException(getClass().getName() + " has no read-only members");
    }

    /**
     * Stops a membership change at its present step and removes the learners that have not become voters. Callers of
     * {@link #changeMembers} receive {@link RaftException.ChangeRefused}. If learners were removed, the next change needs a new version.
     *
     * @param completion receives null when no learners are left, also if there was nothing to stop;
     *     {@link RaftException.ChangeRefused} if the last new voters already take part in decisions, as the change can
     *     then only be completed
     */
    void abortChange(Completion completion);

    /**
     * Asks {@code members} whether this replica has left the group. If one of them confirms it,
     * {@link GroupListener#removed} is called.
     *
     * <p>A replica asks the members of its own configuration without this call. If all of them have left the group too,
     * that yields no reply. So call this method, repeatedly, when another source names the present members of the
     * group.
     */
    void askWhetherRemoved(Set<ReplicaId> members);

    /**
     * Takes a snapshot now, so that the log before it can be deleted. For operators and tests: normally the size of the
     * log decides when a snapshot is taken. Waits while other groups of this server take theirs.
     *
     * @param completion receives the log index (a Long) of a durable snapshot that contains every command applied here
     *     before this call, immediately if there is one; {@link RaftException.Busy} states why none could be written
     */
    void takeSnapshot(Completion completion);

    /** Like {@link #takeSnapshot(Completion)}. The stage fails with a {@link RaftException}. */
    default CompletionStage<Long> takeSnapshot() {
        return Completion.stage(this::takeSnapshot);
    }

    /**
     * Takes a snapshot as {@link #takeSnapshot()} does, and opens it for reading. It contains the state also if the state machine keeps
     * that on disk. With {@link #readLog}, a program can rebuild every later state.
     *
     * @return the caller must close the result. Fails with a {@link RaftException} or an {@link java.io.IOException}
     */
    default CompletionStage<OpenSnapshot> openSnapshot() {
        // A default, so that implementations in programs for earlier releases still compile.
        throw new UnsupportedOperationException(getClass().getName() + " cannot open snapshots");
    }

    /**
     * Reads entries that this replica has applied and stored, from the index {@code from} on. The stage may complete on the thread that
     * reads the disk, so its actions must be quick.
     *
     * @param maxBytes the limit for all entries, except that a larger first one is returned alone
     * @return empty if there is no such entry yet. Fails with {@link io.raftkv.raft.log.CompactedException} if the entry was deleted
     */
    default CompletionStage<List<CommittedEntry>> readLog(long from, int maxBytes) {
        throw new UnsupportedOperationException(getClass().getName() + " cannot read its log");
    }

    /**
     * Keeps the entries from the index {@code from} on for {@link #readLog}, although snapshots contain them. {@code Long.MAX_VALUE} ends
     * that. The call is neither replicated nor stored, so make it on all replicas, and again after a restart.
     *
     * <p>The server deletes the entries nevertheless if its log exceeds {@link RaftOptions#maxKeptBytes}, or half of the free disk space.
     * Then it keeps none until a call with another index.
     */
    default void keepLog(long from) {
        throw new UnsupportedOperationException(getClass().getName() + " cannot keep its log");
    }

    /**
     * Sets the listener of this replica and replaces an earlier one. The listener first receives the present leader or the
     * failure, and then a removal that has occurred. An exception from the listener is logged and has no other effect.
     */
    void setListener(GroupListener listener);

    /** @deprecated call {@link #setListener} */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    default void onLeaderChange(LeaderListener listener) {
        setListener(listener);
    }

    /** @deprecated implement {@link GroupListener} */
    @Deprecated
    interface LeaderListener extends GroupListener {}

    /** Receives events of one replica. Threads: the event loop of the group. */
    interface GroupListener {
        /**
         * The leader, the term or {@code ready} changed.
         *
         * @param leader null while there is none
         * @param ready whether this replica leads and serves reads and writes, that is, has applied the first entry of
         *     its term
         */
        void leaderChanged(@Nullable ReplicaId leader, long term, boolean ready);

        /**
         * This replica has left the group: a member has confirmed that a committed configuration does not contain it.
         * It never starts an election again, and its id is never used again. Its data may be deleted. This event is
         * repeated after a restart, and for each new listener.
         *
         * @param configurationIndex log index of that configuration
         */
        default void removed(long configurationIndex) {}

        /**
         * This replica has stopped: {@link StateMachine#apply} threw, the state machine cannot read the log, a voter belongs to
         * another group, or an invariant is violated. The other groups of the server continue. After this event, only {@link #removed} can follow.
         */
        default void failed(GroupFailure why) {}
    }
}
