package io.raftkv.kvserver.plain;

/** A command that waits at the leader for its keys. */
public interface Waiter {
    /**
     * Ends the waiting. The command still replies: with null, unless it is taking something just now.
     *
     * @param hasClientGone true if the reply cannot reach the client. Then a repeated command ends without being executed
     */
    void end(boolean hasClientGone);
}
