package io.raftkv.kvserver.command.script;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Command;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandNameMap;
import io.raftkv.resp.CommandSpec;
import org.jspecify.annotations.Nullable;

/**
 * A command whose name a script passes to {@code redis.call}. One look-up finds all that the call needs, and allocates nothing.
 *
 * @param inCluster what executes the command for a client of the cluster port; null if shards do not execute it
 * @param onDatabase the same for a client of the plain port
 */
record Callee(
        CommandSpec spec,
        boolean isForScripts,
        @Nullable Command inCluster,
        @Nullable Command onDatabase) {
    private static final int MAX_NAME_BYTES = 32;
    private static final CommandNameMap<Callee> ALL = new CommandNameMap<>();

    static {
        for (CommandSpec spec : KvCommands.all()) {
            String name = spec.name();
            ALL.put(
                    name,
                    new Callee(
                            spec,
                            !spec.flags().contains("noscript"),
                            DataCommands.find(name),
                            DataCommands.findOnDatabase(name)));
        }
    }

    /** Ignores case. Returns null if servers have no such command. */
    static @Nullable Callee find(byte[] name) {
        return name.length > MAX_NAME_BYTES ? null : ALL.get(name);
    }
}
