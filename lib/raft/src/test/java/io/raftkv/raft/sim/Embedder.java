package io.raftkv.raft.sim;

import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.StateMachine;
import java.util.random.RandomGenerator;

/**
 * A program that embeds the library and changes the members of its groups. In a run with an embedder, the simulator
 * requests changes only from the embedder, as operators do.
 *
 * <p>A removed replica keeps its data and never returns. Groups begin on the servers 1 to {@code founders}. Servers
 * with higher ids have empty replicas.
 *
 * <p>Threads: one embedder serves one run, on one thread.
 *
 * @param <M> the state machine
 */
public interface Embedder<M extends StateMachine> {
    /**
     * Called once, before the first state machine is created.
     *
     * @param random the only source of random numbers
     */
    void begins(int servers, int founders, RandomGenerator random);

    /** Called on the event loop of the group when a server has opened its replica, at each start. */
    MemberControl opened(RaftGroup group, M machine);

    /**
     * Controls the members of a group from one replica, until its process ends. Threads: the event loop of the group.
     */
    interface MemberControl {
        /** Requests other members from this server. */
        void changeSome();

        /** Requests that the change in progress is reverted. */
        void abortChange();

        /**
         * Called repeatedly on a leader after all faults have ended. Completes the requested changes.
         *
         * @return whether the members are exactly the requested ones, and this configuration is committed
         */
        boolean settle();
    }
}
