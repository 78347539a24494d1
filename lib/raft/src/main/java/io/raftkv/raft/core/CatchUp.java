package io.raftkv.raft.core;

/**
 * Decides whether a new replica keeps up with the group (Raft §4.2.1). A round lasts until the replica has all entries
 * that the leader had when the round began. After two quick rounds in a row, the replica is no further behind than a
 * round takes. One round is not enough: the first one may have begun with an empty log.
 *
 * <p>Threads: the group's loop.
 */
final class CatchUp {
    private static final int QUICK_ROUNDS = 2;

    private long goal = -1;
    private long beganNanos;
    private int quickRounds;

    /** Processes a new match index of the replica. Ends at most one round. */
    void matched(long matchIndex, long lastIndex, long nowNanos, long quickNanos) {
        if (matchIndex < goal) {
            return;
        }
        if (goal >= 0) {
            quickRounds = nowNanos - beganNanos <= quickNanos ? quickRounds + 1 : 0;
        }
        goal = lastIndex;
        beganNanos = nowNanos;
    }

    boolean keepsUp() {
        return quickRounds >= QUICK_ROUNDS;
    }
}
