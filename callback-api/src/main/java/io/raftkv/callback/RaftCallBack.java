package io.raftkv.callback;

import org.jspecify.annotations.Nullable;

/**
 * Receives the events of a service from a {@link RaftClient}.
 *
 * <pre>{@code
 * class Worker implements RaftCallBack {
 *     final RaftClient client = new RaftClient(this);
 *
 *     public void onBecomeLeader(RaftClientImp leader) {
 *         leader.setSlot(0, "10.0.0.7:9000", leader.leadership().epoch());
 *     }
 *     public void onSelectLeaderFailed(RaftClientImp loser) {
 *         Leadership now = loser.leadership();
 *         if (now.isVacant()) {
 *             loser.electLeader(now.epoch() + 1); // Epochs of earlier starts are used up.
 *         }
 *     }
 *     public void onLeaderFailed(int epoch) { client.electLeader(epoch + 1); }
 *     public void onMemberJoin(int idx, String address) {}
 *     public void onMemberLeave(String address) {}
 * }
 * }</pre>
 *
 * <p>{@link #onSelectLeaderFailed} means that this client's own {@code electLeader} has lost. {@link #onLeaderFailed} means that
 * the leader has left. (A widespread description of this interface has the two comments the other way round.)
 *
 * <p><b>Threads and order.</b> One thread of the client makes all calls, one after the other, in the order of the coordinator's
 * log. Each event is reported exactly once, also when connections and coordinator nodes fail. A callback may use the client,
 * including its blocking methods. A slow callback delays the later ones. When {@value CallbackExecutor#MAX_WAITING} callbacks wait,
 * the client gives up its session. A {@code RuntimeException} is logged, and the next callback follows.
 *
 * <p><b>Losses come first.</b> {@link #onDeposed} and {@link #onConnectionSuspended} overtake the waiting events of members and
 * slots. All callbacks about leadership and about the connection do so with them, and keep their order. {@link #onSessionLost} replaces all
 * callbacks that wait.
 *
 * <p><b>Callbacks report the past.</b> A client that has just become leader may already have been paused, declared dead and
 * replaced. So a leader must not rely on {@link #onBecomeLeader} for actions that only one process may take. It writes with {@link
 * RaftClientImp#setSlot(int, String, int)}, which the coordinator only accepts from the leader of that epoch.
 *
 * <p>Members that joined before the session began are not reported. {@link RaftClientImp#getCurrentAlive()} returns them.
 */
public interface RaftCallBack {
    /**
     * This client's {@code electLeader} has won. The results of several claims arrive in the order of the claims.
     *
     * @param raftClientImp the client that claimed the leadership
     */
    void onBecomeLeader(RaftClientImp raftClientImp);

    /**
     * Like {@link #onBecomeLeader(RaftClientImp)}, which it calls by default. Override it to receive the epoch of the claim, for example as
     * a fencing token for other stores.
     *
     * @param raftClientImp the client that claimed the leadership
     * @param epoch the epoch that has won
     */
    default void onBecomeLeader(RaftClientImp raftClientImp, int epoch) {
        onBecomeLeader(raftClientImp);
    }

    /**
     * This client's {@code electLeader} has lost: an equal or larger epoch was in force, or the coordinator refused the claim and
     * the reason was logged. {@link RaftClientImp#leadership()} returns the epoch in force and its leader. If there is no leader,
     * for example after a restart of all members, no {@link #onLeaderFailed} follows; claim the next epoch then.
     *
     * @param raftClientImp the client that claimed the leadership
     */
    void onSelectLeaderFailed(RaftClientImp raftClientImp);

    /**
     * The leader has left: it closed its client, or its session ended. Most services call {@code electLeader(epoch + 1)} now. The
     * first claim wins.
     *
     * @param epoch the epoch of that leader, which is the largest so far
     */
    void onLeaderFailed(int epoch);

    /**
     * Another member has joined.
     *
     * @param idx the index that the member passed to {@link RaftClient#join}
     * @param address the address that the member passed to {@link RaftClient#join}
     */
    void onMemberJoin(int idx, String address);

    /**
     * Another member has left: it closed its client, or its session ended. There is no call while another session has the same address,
     * as after a quick restart.
     *
     * @param address the address that the member passed to {@link RaftClient#join}
     */
    void onMemberLeave(String address);

    /**
     * A slot has changed. The writer may be this client.
     *
     * @param idx the index of the slot
     * @param info the new text; null if the slot was emptied, see {@link Slots}
     */
    default void onSlotChanged(int idx, @Nullable String info) {}

    /**
     * The shard map has changed. {@code coordinator().query()} returns the newest one.
     *
     * @param version the version of the new map
     */
    default void onShardMapChanged(long version) {}

    /**
     * The {@linkplain io.raftkv.protocol.FeatureLevel feature level} of the cluster has risen, because an upgrade was finished.
     *
     * @param level the new level
     */
    default void onLevelChanged(int level) {}

    /**
     * The users of the cluster or their rights have changed.
     *
     * @param version the version of the users
     */
    default void onUsersChanged(long version) {}

    /**
     * This client no longer leads, because another client has won a larger epoch.
     *
     * @param epoch the epoch in which this client led
     */
    default void onDeposed(int epoch) {}

    /**
     * The connection was lost, or the coordinator has confirmed no recent heartbeat. The session may end unnoticed from now on. This
     * call is due before the coordinator can end it. A leader should pause what only a leader may do.
     */
    default void onConnectionSuspended() {}

    /** The coordinator has confirmed the same session again. Missed events follow. */
    default void onConnectionResumed() {}

    /**
     * The session has ended, with all memberships and leaderships. No further callback follows. To continue, create a new {@link
     * RaftClient}.
     *
     * @param why the reason, for a log
     */
    default void onSessionLost(String why) {}
}
