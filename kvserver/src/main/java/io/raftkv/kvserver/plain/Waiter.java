package io.raftkv.kvserver.plain;

/** A command that waits at the leader for its keys. */
public interface Waiter {
    /**
     * Ends the waiting. The command still replies: with null, unless it is taking something just now.
     *
     * @param hasClientGone whether nobody wants to learn what an earlier attempt has taken
     */
    void end(boolean hasClientGone);
}
