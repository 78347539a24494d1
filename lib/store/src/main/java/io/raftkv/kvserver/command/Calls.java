package io.raftkv.kvserver.command;

import io.raftkv.access.MissingRight;
import io.raftkv.access.User;
import io.raftkv.kvserver.engine.Meter;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands on behalf of a command, as parts of the same log entry.
 *
 * <p>Threads: the loop of the shard.
 */
public interface Calls {
    /** See {@link #sharedDatabase}. */
    int NOT_SHARED = -1;

    /** Returns the number under which the client uses the cluster's keys as a shared database, or {@link #NOT_SHARED}. */
    default int sharedDatabase() {
        return NOT_SHARED;
    }

    /** Precedes what must happen only once, such as a use of chance. It ends a try outside the log. */
    default void needsLog() {}

    /** Announces steps that count only after the work. If they are many, the write begins again, away from the event loop. */
    default void expect(long steps) {}

    /** Returns the command with a name in any case, or null if this build has none. It may be later than the entry. */
    @Nullable
    Callee find(byte[] name);

    /** Executes a command in the selected database. */
    RespValue call(Command command, byte[][] args);

    /** Returns the selected database. */
    int database();

    /** Selects the database of the next calls. */
    void select(int database);

    /** Returns the steps of all calls until now. */
    long steps();

    /** Counts steps of the caller itself, for the limit of a transaction. */
    void step(long count);

    /** Returns what limits the whole write; null before {@link Feature#WHOLE_WRITES}. */
    @Nullable
    Meter meter();

    /** Returns whether the servers were above {@code maxmemory} when the write was proposed. */
    boolean isMemoryFull();

    /** Returns the cluster time in µs since 1970. Each call in a shard returns a later one. */
    long nextMicros();

    /** Returns the cluster time of the entry, in ms since 1970. */
    long timeMs();

    /** Returns the caller with the rights that {@link ScriptRights} has written to the log. */
    ScriptCaller caller(byte[] rights);

    /** Notes that a script had no right to call a command. */
    void refused(User user, MissingRight missing);

    /** Returns the scripts of the shard. */
    Scripts scripts();
}
