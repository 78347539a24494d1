package io.raftkv.kvserver.service;

import io.raftkv.kvserver.command.Decimal;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.RespConnection;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Refuses {@code RKV.REPLAY marker source (offset count word...)...} if its client may not send one of the writes. A malformed request passes,
 * because the shard refuses it as a whole.
 *
 * <p>Threads: the loop of the connection.
 */
record ReplayGate(CommandTable commands) implements CommandGate {
    static final String COMMAND = "rkv.replay";

    private static final int FIRST_WORD = 5;

    @Override
    public @Nullable String refusal(RespConnection connection, byte[][] args) {
        String refusal = null;
        for (int at = FIRST_WORD; at < args.length && refusal == null; ) {
            long count = Decimal.isInteger(args[at - 1]) ? Decimal.valueOf(args[at - 1]) : 0;
            if (count < 1 || count > args.length - at || COMMAND.equals(CommandSpec.lowerCase(args[at]))) {
                return null;
            }
            byte[][] write = Arrays.copyOfRange(args, at, at + (int) count);
            refusal = commands.mistake(write) == null ? commands.refusal(connection, write) : null;
            at += write.length + 2;
        }
        return refusal;
    }
}
