package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;

/**
 * Sends the requests of a {@link RaftSession} to the leader of the group, usually over a network.
 * {@link LocalSessionLink} is the implementation within one process.
 *
 * <p>Each call is one attempt. It is completed exactly once, on any thread: with a {@link SessionReply} after the
 * command was applied, or with a failure that states whether the command may still be applied. Without a reply from the
 * server, the implementation must complete the call with {@link io.raftkv.raft.RaftException.OutcomeUnknown} after a
 * time-out. It must not repeat a call. It may send each call to another server, for example the leader named by a
 * refusal. An exception from a method counts as an attempt with an unknown outcome.
 *
 * <p>Threads: called on the loop of the session; must not block.
 */
public interface SessionLink {
    /** Sends {@link SessionCommand#register}. The server adds the limits. */
    void register(String label, Completion completion);

    /** Sends {@link SessionCommand#command}. */
    void command(long session, long sequence, long ackedBelow, Bytes command, Completion completion);

    /** Sends {@link SessionCommand#close}. */
    void close(long session, Completion completion);
}
