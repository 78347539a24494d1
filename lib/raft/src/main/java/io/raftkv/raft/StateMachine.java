package io.raftkv.raft;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The state that a group replicates, and the commands that change it. {@link SmallStateMachine} is the simpler choice
 * for a state of up to some megabytes.
 *
 * <p>Every replica applies the same commands in the same order, and must come to the same state and the same results.
 * So {@link #apply} may depend only on its arguments and the present state: no clocks, no random numbers, no iteration
 * in hash order.
 *
 * <p>Threads: every method runs on the event loop of the group, unless stated otherwise. If there is an
 * {@link #executor}, it takes the place of that loop: for {@link #apply}, {@link #freeze}, {@link #clear}, the result of
 * {@link #load}, and queries. These calls follow one another, so the state needs no locks.
 */
public interface StateMachine {
    /**
     * Applies one committed command. Every state machine implements this method.
     *
     * @param entry the entry that contains the command. Its times are never less than in an earlier entry
     * @return the result, which is passed to the proposer if it waits on this replica
     * @throws ApplyElsewhere to get the same command again on another thread
     * @throws RuntimeException or any other {@link Throwable} stops this replica, but not its server. To refuse a command, return a result that says
     *     so, on all replicas. The command stays in the log, so the replica stops again after a restart, see
     *     {@link GroupFailure}
     */
    default @Nullable Object apply(EntryInfo entry, Bytes command) {
        return apply(entry.index(), entry.logTimeMs(), command);
    }

    /**
     * Applies one committed command, in a state machine that was written for release 2e5ee30.
     *
     * @param timeMs see {@link EntryInfo#logTimeMs}
     * @deprecated implement and call {@link #apply(EntryInfo, Bytes)}
     */
    @Deprecated
    default @Nullable Object apply(long index, long timeMs, Bytes command) {
        throw new UnsupportedOperationException(getClass().getName() + " must implement apply(EntryInfo, Bytes)");
    }

    /**
     * Returns the codec that transports results of {@link #apply} to callers on other servers, or null if
     * {@link RaftGroup#forward} is not supported. Called once, when the group is opened.
     */
    default @Nullable ResultCodec resultCodec() {
        return null;
    }

    /**
     * Returns the executor that calls this state machine, or null for the event loop of the group. Use one if commands
     * can take long, for example because they read from disk. Several groups can share an executor. Proposals and reads
     * that succeed are completed there too, each before the next command is applied. Called once, when the group is opened.
     */
    default @Nullable Executor executor() {
        return null;
    }

    /**
     * Returns the state on disk if this state machine keeps it there itself. Null if only snapshots and the log are on
     * disk. Always returns the same object.
     */
    default @Nullable DurableState durableState() {
        return null;
    }

    /**
     * Announces some commands that {@link #apply} receives next, in their order. A state machine can use this to load their data together.
     * It must change nothing: not every command is announced, and one may be announced twice. An exception is logged, and has no other
     * effect. Threads: that of {@link #apply}.
     *
     * @param commands valid only during the call
     */
    default void lookAhead(List<Bytes> commands) {}

    /**
     * Returns whether {@link #apply} can apply this command. Depends on the command only, because it runs on the event
     * loop. The leader refuses other commands with {@link RaftException.CannotApply}, because every replica would stop at them.
     */
    default boolean canApply(Bytes command) {
        return true;
    }

    /**
     * Returns whether this state machine can read the commands and snapshots of a feature, such as a second codec. A replica stops
     * if its group has {@linkplain RaftGroup#enable enabled} a feature that it does not support. Threads: any.
     */
    default boolean supports(String feature) {
        return false;
    }

    /**
     * Receives all enabled features whenever they change: at the same place in the log on each replica, and before the result
     * of {@link #load} runs. A new or {@linkplain #clear cleared} state has none.
     */
    default void featuresChanged(Set<String> enabled) {}

    /**
     * Announces that the later commands are those of a new term: at the same place in the log on each replica, and on the thread of
     * {@link #apply}. So it may change the state. A log that has lost its end always continues with this call.
     */
    default void termBegins() {}

    /**
     * Freezes the present state for a snapshot. Must be quick, because commands wait meanwhile. Later commands are
     * applied while the frozen state is written, and must not change it. At most one frozen state exists at a time.
     *
     * @throws RuntimeException if no snapshot can be taken now; it is tried again later
     */
    FrozenState freeze();

    /**
     * Drops the state, because a snapshot from the leader replaces it. {@link #load} follows. Implement this method if
     * the state is large, so that old and new state are never in memory together.
     *
     * <p>No other method and no query is called from now until the {@code Runnable} of {@link #load} has run. If the
     * process ends meanwhile, the next start loads the new state.
     */
    default void clear() {}

    /**
     * Reads a state that a {@link FrozenState} has written. Called before the first command when a replica starts, and
     * after {@link #clear}.
     *
     * <p>Threads: a background thread.
     *
     * @return replaces the current state by the one that was read; must be quick, because commands wait meanwhile
     * @throws IOException if the state cannot be read now; an open replica tries again until that succeeds
     * @throws UnsupportedFormat if no later attempt can succeed; stops the replica
     * @throws RuntimeException stops an open replica, because the old state is gone; the next start loads the new one
     */
    Runnable load(InputStream in) throws IOException;

    /** The state at one log index. */
    interface FrozenState extends AutoCloseable {
        /**
         * Writes the state. Called at most once. Threads: a background thread, while the state machine applies further
         * commands.
         */
        void writeTo(OutputStream out) throws IOException;

        /** Releases the frozen state. Called exactly once. Threads: that of {@link #freeze}. */
        @Override
        void close();
    }
}
