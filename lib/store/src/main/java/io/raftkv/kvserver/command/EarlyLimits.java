package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Engine;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.Set;

/**
 * The limits of entries before {@link Feature#WHOLE_WRITES}. They refuse single commands, also within a transaction or a script. Old entries
 * must have their old results, so nothing here may change.
 */
public final class EarlyLimits {
    /** Steps of all commands of a transaction together. */
    public static final long TRANSACTION_STEPS = 10 * Engine.MAX_STEPS;

    /** The replies of a transaction count as steps too. */
    public static final int REPLY_BYTES_PER_STEP = 64;

    /** See {@code EntryGrowth}. */
    public static final long ENTRY_BYTES = 128 << 20;

    /** The reply to KEYS. */
    public static final int KEYS_BYTES = 64 << 20;

    /** A value of RESTORE, decoded and stored. */
    public static final int RESTORE_BYTES = 128 << 20;

    public static final RespValue TOO_MANY_STEPS_REPLY =
            RespValue.error("ERR the command was refused because it would take more than " + Engine.MAX_STEPS
                    + " steps at once; use it on smaller values");

    /** The growth by these commands was not counted. */
    private static final Set<String> ADD_ZEROS = Set.of("bitfield", "setbit", "setrange");

    private EarlyLimits() {}

    /** Returns what counts for {@code EntryGrowth}. The commands that a script has called were counted before. */
    public static long growth(Command command, long bytes) {
        return bytes == 0
                        || command.isScript()
                        || ADD_ZEROS.contains(command.spec().name())
                ? 0
                : bytes;
    }
}
