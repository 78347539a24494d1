package io.raftkv.kvserver.command;

import io.raftkv.resp.CommandSpec;
import org.jspecify.annotations.Nullable;

/**
 * A command whose name a script passes to {@code redis.call}. One look-up finds all that the call needs, and allocates nothing.
 *
 * @param inCluster what executes the command for a client of the cluster port; null if shards do not execute it
 * @param onDatabase the same for a client of the plain port
 */
public record Callee(
        CommandSpec spec,
        boolean isForScripts,
        @Nullable Command inCluster,
        @Nullable Command onDatabase) {
    /** Returns what executes the command in a database of the engine, or null. */
    public @Nullable Command in(int database) {
        return database == 0 ? inCluster : onDatabase;
    }
}
