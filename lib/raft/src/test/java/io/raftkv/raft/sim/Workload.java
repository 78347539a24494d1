package io.raftkv.raft.sim;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.sim.checks.CheckedStateMachine;
import java.io.IOException;

/**
 * Defines a simulation: a state machine, the requests of its clients, and how results are checked.
 *
 * <p>All random choices must use the {@link Client} that is passed. Otherwise a seed does not identify a run.
 *
 * <p>Threads: one workload serves one run, on one thread.
 *
 * @param <M> the state machine
 * @param <I> the requests of the clients; immutable
 */
public interface Workload<M extends StateMachine, I> {
    /** Returns an empty state machine. Called at each start of each replica. */
    M machine();

    /**
     * The server of a replica, for state machines that keep their state on disk.
     *
     * @param thread a thread on which the state machine can run
     */
    record Host(int server, long group, Disk disk, EventLoop thread) {}

    /** Like {@link #machine()}. A state machine may continue with its state on the disk of the server. */
    default M machine(Host host) throws IOException {
        return machine();
    }

    /** Returns the next request of {@code client}. */
    I next(Client client);

    /**
     * Returns the next read of a client that never changes its server and reads by the lease of the leader. Null if the
     * workload has no such reads.
     */
    default I nextRead(Client client) {
        return null;
    }

    /** Returns {@code input} as a command for the log, or null if it only reads. Then {@link #query} serves it. */
    Bytes command(I input);

    /** Serves a read on a replica. */
    Object query(M machine, I input);

    /**
     * Converts a result of {@link StateMachine#apply} to a value that {@code equals} compares by content. It must be
     * the same on all replicas, and is compared with the {@link #model}.
     */
    default Object result(Object applied) {
        return applied;
    }

    /**
     * Returns a hash of the complete state, which must be equal on all replicas that have applied the same commands.
     * The default is the hash of a snapshot. Override it if snapshots of equal states differ, or if a snapshot may lack
     * a part of the state.
     */
    default long hash(M machine) {
        return CheckedStateMachine.hashOfSnapshot(machine);
    }

    /** Returns the interval between checks of the hash, in entries. Use a larger value if the hash is expensive. */
    default int hashEvery() {
        return 1;
    }

    /** Checks a state, whenever its hash is computed. May throw any exception. */
    default void check(M machine) {}

    /**
     * Checks a replica of a group that has been idle for some seconds.
     *
     * @param clusterTimeMs the present cluster time of the leader
     */
    default void checkIdle(M machine, long clusterTimeMs) {}

    /**
     * Returns a program that serves the clients of a replica, or null if clients call the group. Called when a server has
     * opened the replica, at each start.
     */
    default Service<I> service(RaftGroup group, M machine) {
        return null;
    }

    /** Returns a program that changes the members of the groups, or null to let the simulator request changes. */
    default Embedder<M> embedder() {
        return null;
    }

    /** Returns the model for the check of linearizability, or null to skip this check. */
    default Model<I> model() {
        return null;
    }

    /**
     * Returns a request that {@code client} sends after all faults have ended. It is repeated until its outcome is
     * known.
     *
     * @param number 0, 1, 2, ..
     * @return null if the client has no more requests
     */
    default I last(Client client, int number) {
        return number < 4 ? next(client) : null;
    }
}
