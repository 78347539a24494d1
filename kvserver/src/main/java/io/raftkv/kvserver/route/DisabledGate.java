package io.raftkv.kvserver.route;

import io.raftkv.protocol.DisabledCommands;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.RespConnection;
import org.jspecify.annotations.Nullable;

/**
 * Replies to a disabled command as to an unknown one. Members of the cluster keep all commands, because they need some for each other.
 *
 * <p>Threads: any.
 */
public final class DisabledGate implements CommandGate {
    private volatile DisabledCommands commands = DisabledCommands.NONE;

    public DisabledCommands commands() {
        return commands;
    }

    public void set(DisabledCommands disabled) {
        commands = disabled;
    }

    @Override
    public @Nullable String refusal(RespConnection connection, byte[][] args) {
        return commands.has(args[0]) && !connection.isMember() ? CommandTable.unknown(args) : null;
    }
}
