package io.raftkv.service;

import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The state of a service. {@link SmallServiceMachine} is the simpler choice for up to some megabytes.
 *
 * <p>Threads: one thread of the member calls all methods except {@link #load}, so the state needs no locks. A slow call delays the
 * later ones, but causes no election.
 *
 * @param <C> commands
 * @param <Q> queries
 * @param <R> replies
 */
public interface ServiceMachine<C, Q, R> {
    /**
     * Changes the state. Each member executes the command, also again after a restart. So the effect and the reply may depend only on
     * the arguments and the state: no clocks, no random numbers, no hash order, no calls to other services.
     *
     * <p>To refuse a command, return a reply that says so. An exception stops the member, because its state may be half changed.
     */
    @Nullable
    R apply(EntryInfo entry, C command);

    /** Reads the state, which contains each command that was acknowledged before. An exception fails only this query. */
    @Nullable
    R query(Q query);

    /** See {@link StateMachine#freeze}. */
    StateMachine.FrozenState freeze();

    /**
     * Writes the whole state in the format of an earlier {@link Codecs#version}. Snapshots use this method during an upgrade, until all
     * members have the newest version.
     *
     * @return false if this program cannot write that format, which is the default. The member then takes no snapshot, and its log grows
     */
    default boolean saveAs(int version, DataOutputStream out) throws IOException {
        return false;
    }

    /**
     * Like {@link #freeze}, for an earlier version. The default keeps the output of {@link #saveAs} in memory, so override it for a large
     * state.
     *
     * @return null if this program cannot write that format
     */
    default StateMachine.@Nullable FrozenState freezeAs(int version) {
        ByteArrayOutputStream state = new ByteArrayOutputStream();
        try {
            return saveAs(version, new DataOutputStream(state)) ? new SavedState(state) : null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** See {@link StateMachine#load}. */
    Runnable load(InputStream in) throws IOException;

    /** See {@link StateMachine#clear}. */
    default void clear() {}
}
