package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Key;
import java.util.ArrayList;
import java.util.List;

/** A command with its arguments and its database in the engine, such as one of a transaction or a pipeline. */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Queued(int database, Command command, byte[][] args) {
    /** Counts for an argument, besides its bytes. So a limit of bytes limits the number of arguments, too. */
    private static final int ARGUMENT_BYTES = 8;

    /** Returns the size of this command in a request to another server, roughly. */
    public long requestBytes() {
        long bytes = 0;
        for (byte[] arg : args) {
            bytes += ARGUMENT_BYTES + arg.length;
        }
        return bytes;
    }

    /** Returns the keys whose values a client may keep: those of scripts, and of commands that only read. WATCH returns no value. */
    public static List<Key> keysRead(List<Queued> commands) {
        List<Key> keys = new ArrayList<>();
        for (Queued queued : commands) {
            if (queued.command.isScript() || queued.command.spec().flags().contains("readonly")) {
                for (int place : queued.command.spec().keys(queued.args)) {
                    keys.add(Key.of(queued.args[place]));
                }
            }
        }
        return keys;
    }
}
