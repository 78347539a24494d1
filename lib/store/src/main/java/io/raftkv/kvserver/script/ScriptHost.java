package io.raftkv.kvserver.script;

import io.raftkv.kvserver.engine.Meter;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import org.jspecify.annotations.Nullable;

/** Executes the commands that a script calls. Threads: the loop of the shard. */
public interface ScriptHost {
    /**
     * Executes a command as a part of the entry of the script.
     *
     * @param mayWrite false if the script has promised not to write
     * @param mayGrow false if a command that needs memory fails, unless the script has written before
     * @return the reply, or an error
     */
    RespValue call(byte[][] args, boolean mayWrite, boolean mayGrow);

    /** Returns whether there is a command with this name. */
    boolean knows(byte[] name);

    /** Returns whether the user of the script may call a command. */
    boolean mayCall(byte[][] args);

    /** Returns the steps that the commands have taken until now, which count as steps of the script. */
    long steps();

    /** Returns what limits the whole write. Null before {@link Feature#WHOLE_WRITES}, where each script has limits of its own. */
    @Nullable
    Meter meter();

    /** Returns the feature level of the entry. */
    int level();

    /** Returns the seed of {@code math.random}, equal on all replicas. */
    long seed();

    /** The script has drawn numbers from {@code math.random}. */
    void usedChance();

    /** Returns whether the servers are above {@code maxmemory}. */
    boolean isMemoryFull();

    /** Returns the error of a script that must not start above {@code maxmemory}. */
    ScriptException noMemory();
}
