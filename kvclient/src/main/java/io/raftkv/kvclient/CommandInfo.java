package io.raftkv.kvclient;

import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;

/**
 * The properties of a command that decide where a client sends it, and whether it may send it again.
 *
 * @param keyIndex index of the argument with the first key; 0 if there is none
 * @param readOnly whether the command changes nothing
 * @param isNumbered whether the command contains a number by which the server recognizes a repetition
 * @param waitMs how long the command may wait for its keys, such as BLPOP; {@link #FOR_EVER} or {@link #NEVER}
 * @param spansSlots whether the keys have different hash slots
 */
record CommandInfo(int keyIndex, boolean readOnly, boolean isNumbered, long waitMs, boolean spansSlots) {
    static final long FOR_EVER = 0;
    static final long NEVER = -1;

    private static final double MAX_MS = 1e12;

    /** Returns whether the command may be sent in a session. A command in a session never waits for its keys. */
    boolean isWrite() {
        return !readOnly && !isNumbered && keyIndex > 0 && !waits();
    }

    /** Returns whether the command may wait for its keys. */
    boolean waits() {
        return waitMs != NEVER;
    }

    /**
     * Returns whether the command may be sent again after an unknown outcome. Even SET is not repeatable: another client may have
     * written in between, and the repetition would restore the older value.
     */
    boolean repeatable() {
        return readOnly || isNumbered;
    }

    /**
     * Returns the properties of a command from {@link KvCommands}. An unknown command, perhaps of a newer server,
     * counts as a write of the key in its first argument.
     */
    static CommandInfo of(byte[][] args) {
        CommandSpec spec = KvCommands.find(text(args[0]));
        if (spec == null) {
            return new CommandInfo(args.length > 1 ? 1 : 0, false, false, NEVER, false);
        }
        int[] keys = spec.keys(args);
        boolean readOnly = !spec.flags().contains("write") && !spec.flags().contains("may_replicate");
        return new CommandInfo(
                keys.length == 0 ? 0 : keys[0],
                readOnly,
                spec.group().equals("raftkv") && !readOnly,
                spec.flags().contains("blocking") ? waitMs(spec, args) : NEVER,
                AcrossSlots.spansSlots(spec, args));
    }

    /**
     * Returns whether a write may have changed data before this error. A script can reply with any error. After TRYAGAIN, a write for all
     * shards may have reached some of them.
     */
    static boolean mayWriteBefore(ErrorCode error, byte[][] args) {
        CommandSpec spec = KvCommands.find(text(args[0]));
        return isScript(args) || error == ErrorCode.TRYAGAIN && spec != null && spec.keys(args).length == 0;
    }

    static boolean isScript(byte[][] args) {
        CommandSpec spec = KvCommands.find(text(args[0]));
        return spec != null && spec.group().equals("scripting");
    }

    private static long waitMs(CommandSpec spec, byte[][] args) {
        if (!spec.accepts(args.length)) {
            return NEVER;
        } else if (spec.name().equals("rkv.changes")) {
            return blockMsOfChanges(args);
        } else if (!spec.group().equals("stream")) {
            return ms(args[spec.name().endsWith("mpop") ? 1 : args.length - 1], 1_000);
        }
        for (int i = 1; i + 1 < args.length && !text(args[i]).equalsIgnoreCase("streams"); i++) {
            if (text(args[i]).equalsIgnoreCase("block")) {
                return ms(args[i + 1], 1);
            } else if (text(args[i]).equalsIgnoreCase("group")) {
                i += 2; // A group or a consumer may have the name of an option.
            }
        }
        return NEVER;
    }

    /** Returns a time in ms. The server refuses a wrong time at once. */
    private static long ms(byte[] time, int msPerUnit) {
        try {
            double ms = Double.parseDouble(text(time)) * msPerUnit;
            return ms >= 0 ? (long) Math.ceil(Math.min(ms, MAX_MS)) : NEVER;
        } catch (NumberFormatException e) {
            return NEVER;
        }
    }

    /** Each option except DUMP has a value, which may look like another option. */
    private static long blockMsOfChanges(byte[][] args) {
        for (int i = 2; i + 1 < args.length; i += text(args[i]).equalsIgnoreCase("dump") ? 1 : 2) {
            if (text(args[i]).equalsIgnoreCase("block")) {
                return ms(args[i + 1], 1);
            }
        }
        return NEVER;
    }

    private static String text(byte[] arg) {
        return new String(arg, StandardCharsets.ISO_8859_1);
    }
}
