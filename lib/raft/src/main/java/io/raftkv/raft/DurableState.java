package io.raftkv.raft;

import java.io.IOException;
import java.util.Map;

/**
 * The state of a state machine that keeps it on disk itself, for example in a database; see
 * {@link StateMachine#durableState}. Then the log is shortened without snapshots, and a start applies only the commands
 * that the state on disk lacks. A snapshot is written only when a follower needs one.
 *
 * <p>The state on disk must always be that of a {@link #commit}, with the records of that time. A power failure may undo
 * the latest commits, in reverse order, until {@link #sync} has returned. Changes since the last commit must be undone.
 * A database with atomic batches does all that.
 *
 * <p>A loaded state has no records until the next commit. So {@link StateMachine#clear} must delete the records not later
 * than the state, and {@link StateMachine#load} must store none. A start without usable records calls {@code clear}, and then
 * {@code load} if there is a snapshot. So a crash while a snapshot is loaded does no harm.
 *
 * <p>An {@link IOException} from these methods stops the server, because a disk that has failed is never used again. So does
 * an exception of {@link StateMachine#apply} with an {@code IOException} as its cause.
 */
public interface DurableState {
    /**
     * Returns all records of the state on disk. Empty if there is no state.
     *
     * <p>Threads: the one that opens the group.
     */
    Map<Bytes, Bytes> records() throws IOException;

    /**
     * Stores the changes of all commands since the last call, and some records, together or not at all. The records
     * belong to the library, for example the log index and the sessions of clients.
     *
     * <p>Threads: that of {@link StateMachine#apply}, after each batch of commands.
     *
     * @param changed the changed records. A record with an empty value is removed, and all others stay
     */
    void commit(Map<Bytes, Bytes> changed) throws IOException;

    /**
     * Returns when everything is durable that was committed before. Entries of the log are deleted after that.
     *
     * <p>Threads: a background thread, while further commands are applied; or the one that opens the group.
     */
    void sync() throws IOException;

    /**
     * Releases the files of the state. Called when the group was closed and no other method runs or will be called, unless
     * the process ends before. Not called if the group could not be opened.
     *
     * <p>Threads: that of {@link StateMachine#apply}.
     */
    void close();
}
