package io.raftkv.raft.sim;

import io.raftkv.raft.Completion;

/**
 * A program that serves the clients of one replica, in place of the group itself.
 *
 * <p>Threads: the event loop of the group.
 *
 * @param <I> the requests, see {@link Workload}
 */
public interface Service<I> {
    /** Executes a request. It completes with the result for the client, or fails as requests to a group do. */
    void serve(I input, Completion completion);

    /** Called before the data of the replica is deleted. Replies to all requests. */
    void close();
}
