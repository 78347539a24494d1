package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that can decline a command because of the size of its result. Its {@link SessionMachine} then never drops a result of a
 * session that was used within {@link #KEPT_MS}. While such results take more than half of {@link SessionLimits#maxTotalBytes}, commands with
 * large results get {@link SessionReply.Status#GROUP_FULL}, and the others continue.
 *
 * <p>Threads: see {@link StateMachine#apply}.
 */
public interface BoundedResults extends StateMachine {
    /** The log time within which a client that has lost a reply must repeat its command. Time without a leader does not count. */
    long KEPT_MS = 60_000;

    /** The result of a command that was declined. */
    Object DECLINED = new Object();

    /**
     * Returns whether this interface is in effect for a command. All replicas must give the same answer, before and after they execute it. So
     * it must be false for the commands that were committed before all replicas had this interface.
     */
    boolean boundsResultOf(Bytes command);

    /**
     * Returns whether this interface is in effect for the present state. A {@link io.raftkv.raft.DurableState} then gets large results in short
     * records, which a release without this interface cannot read.
     */
    boolean boundsResults();

    /**
     * Like {@link #apply}, if the encoded result has at most about {@code maxBytes}. Otherwise changes nothing, and returns {@link #DECLINED}.
     *
     * @param maxBytes {@code Long.MAX_VALUE} while the sessions have room
     */
    @Nullable
    Object applyWithin(EntryInfo entry, Bytes command, long maxBytes);
}
