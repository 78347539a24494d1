package io.raftkv.kvclient;

import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * The properties of a command that decide where a client sends it, and whether it may send it again.
 *
 * @param keyIndex index of the argument with the first key; 0 if there is none
 * @param readOnly whether the command changes nothing
 * @param isNumbered whether the command contains a number by which the server recognizes a repetition
 * @param waitMs how long the command may wait for its keys, such as BLPOP; {@link #FOR_EVER} or {@link #NEVER}
 * @param slot the hash slot whose leader gets the command; -1 for any server
 * @param needsMarks whether the reply may be the result of a script, see {@link ScriptMarks}
 */
record CommandInfo(
        int keyIndex, boolean readOnly, boolean isNumbered, long waitMs, int slot, Reach reach, boolean needsMarks) {
    static final long FOR_EVER = 0;
    static final long NEVER = -1;

    private static final double MAX_MS = 1e12;

    /** What a command needs, so that it covers all that the caller means. */
    enum Reach {
        /** The leader of its slot; without a slot, any server. */
        DIRECT,
        /** A connection that has sent RKV.ACROSS. */
        ACROSS,
        /** The same, and its turn in all hash slots. */
        ALL_KEYS,
        /** The replies of all servers, which the cluster port does not collect. */
        ALL_SERVERS
    }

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
            int key = args.length > 1 ? 1 : 0;
            return new CommandInfo(
                    key, false, false, NEVER, key == 0 ? -1 : KeySlot.of(args[key]), Reach.DIRECT, false);
        } else if (spec.name().equals("rkv.plain") && args.length > 2) {
            CommandSpec inner = KvCommands.find(text(args[2]));
            return new CommandInfo(
                    0,
                    inner != null && !writes(inner),
                    false,
                    NEVER,
                    -1,
                    Reach.DIRECT,
                    inner != null && needsMarks(inner));
        }
        CommandSpec exact = Objects.requireNonNullElse(spec.forRequest(args), spec);
        int[] keys = spec.keys(args);
        boolean readOnly = !writes(spec) && !writes(exact);
        return new CommandInfo(
                keys.length == 0 ? 0 : keys[0],
                readOnly,
                spec.group().equals("raftkv") && !readOnly,
                spec.flags().contains("blocking") ? waitMs(spec, args) : NEVER,
                keys.length == 0 ? slotWithoutKeys(exact, args) : KeySlot.of(args[keys[0]]),
                AcrossSlots.spansSlots(spec, args) ? Reach.ACROSS : reach(exact),
                needsMarks(spec));
    }

    /** Returns whether this is a write for all shards, which may have reached some of them before the error. */
    boolean mayWriteBefore(ErrorCode error) {
        return error == ErrorCode.TRYAGAIN && !readOnly && keyIndex == 0;
    }

    private static boolean writes(CommandSpec spec) {
        return spec.flags().contains("write") || spec.flags().contains("may_replicate");
    }

    private static boolean needsMarks(CommandSpec spec) {
        return switch (spec.name()) {
            case "eval", "evalsha", "eval_ro", "evalsha_ro", "fcall", "fcall_ro", "rkv.once" -> true;
            case "multi" -> true; // Of the shell. A later question would break the transaction.
            default -> false;
        };
    }

    private static Reach reach(CommandSpec exact) {
        return switch (exact.name()) {
            case "dbsize", "keys", "scan", "randomkey", "flushall", "flushdb" -> Reach.ALL_KEYS;
            case "cluster|countkeysinslot", "cluster|getkeysinslot" -> Reach.ACROSS;
            case "pubsub|channels", "pubsub|numpat", "pubsub|numsub", "pubsub|shardchannels", "pubsub|shardnumsub" ->
                Reach.ALL_SERVERS;
            default -> Reach.DIRECT;
        };
    }

    private static int slotWithoutKeys(CommandSpec exact, byte[][] args) {
        if (exact.group().equals("scripting")) {
            return 0; // A server that leads no shard cannot run a script, and may lack the newest functions.
        } else if (reach(exact) == Reach.ACROSS
                && args.length > 2
                && text(args[2]).matches("\\d{1,5}")) {
            int slot = Integer.parseInt(text(args[2]));
            return slot < KeySlot.SLOTS ? slot : -1;
        }
        return Scan.slotOf(args);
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
