package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides which commands may use keys of several hash slots: in a shared database, and after {@code RKV.ACROSS}. The rule names slots and not
 * shards, so that no split breaks an application.
 *
 * <p>Threads: any; no state.
 */
@Internal
public final class AcrossSlots {
    /** The name under which the coordinator's settings have the number of the shared database. Servers store it when the sharing has ended. */
    public static final String SETTING = "database-in-all-shards";

    /** Ends each refusal. */
    public static final String REMEDY =
            "give the keys one hash tag, as in {user1}:cart and {user1}:orders, or use a whole database";

    private static final String CROSSSLOT = "CROSSSLOT Keys in request don't hash to the same slot; ";

    /** Each shard can execute these for its own keys. */
    private static final Set<String> SEPARABLE = Set.of("mget", "mset", "del", "unlink", "exists", "touch", "watch");

    /** What these do in one shard depends on another shard. */
    private static final Set<String> DEPENDENT = Set.of("msetnx", "msetex", "rename", "renamenx", "copy");

    /** These visit one shard after the other. */
    private static final Set<String> WALKS = Set.of("dbsize", "keys", "scan", "randomkey");

    private static final Pattern WILDCARD = Pattern.compile("[*?\\[\\\\]");

    private AcrossSlots() {}

    /** Returns whether a command may span slots, also in a transaction. */
    public static boolean isSeparable(CommandSpec command) {
        return SEPARABLE.contains(command.name());
    }

    /** Returns whether a command may span slots outside of a transaction only. */
    public static boolean isDependent(CommandSpec command) {
        return DEPENDENT.contains(command.name());
    }

    /** Returns whether a command reads all keys of its database. */
    public static boolean isWalk(CommandSpec command) {
        return WALKS.contains(command.name());
    }

    /** Returns the hash slot of all keys that a pattern of SORT names, or -1 if they can differ. */
    public static int slotOfPattern(byte[] pattern) {
        String fixed = WILDCARD.split(new String(pattern, StandardCharsets.ISO_8859_1), 2)[0];
        int open = fixed.indexOf('{');
        boolean hasTag = open >= 0 && fixed.indexOf('}', open) > open + 1;
        return hasTag || fixed.length() == pattern.length ? KeySlot.of(Arrays.copyOf(pattern, fixed.length())) : -1;
    }

    private static boolean sortsByOtherSlots(byte[][] sort) {
        for (int i = 2; i + 1 < sort.length; i++) {
            String option = CommandSpec.lowerCase(sort[i]);
            String value = new String(sort[i + 1], StandardCharsets.ISO_8859_1);
            boolean isPattern = option.equals("by") ? value.contains("*") : option.equals("get") && !value.equals("#");
            if (isPattern && slotOfPattern(sort[i + 1]) != KeySlot.of(sort[1])) {
                return true;
            }
            i += option.matches("by|get|store") ? 1 : 0;
        }
        return false;
    }

    /** Returns whether the keys of a command have different hash slots. */
    public static boolean spansSlots(CommandSpec command, byte[][] args) {
        if (command.name().startsWith("sort") && sortsByOtherSlots(args)) {
            return true;
        } else if (command.finder() == null && command.firstKey() == command.lastKey()) {
            return false;
        }
        int[] keys = command.keys(args);
        int slot = keys.length == 0 ? 0 : KeySlot.of(args[keys[0]]);
        for (int i = 1; i < keys.length; i++) {
            if (KeySlot.of(args[keys[i]]) != slot) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the error of a command in a shared database, or null if the command is allowed.
     *
     * @param args with the name
     * @param inTransaction whether the command stands between MULTI and EXEC
     */
    public static @Nullable String refusal(CommandSpec command, byte[][] args, boolean inTransaction) {
        String name = command.name();
        if (name.equals("move") || name.equals("copy") && namesDatabase(args)) {
            return "ERR " + upperCase(name) + " cannot bring a key of the cluster to another database";
        } else if (inTransaction
                && (isWalk(command) || name.equals("select") || name.equals("swapdb") || name.equals("flushall"))) {
            return "ERR " + upperCase(name) + " cannot be a part of a transaction in a shared database; send it alone,"
                    + " or use a whole database";
        } else if (isSeparable(command) || !spansSlots(command, args)) {
            return null;
        } else if (isDependent(command)) {
            return inTransaction ? CROSSSLOT + "send " + upperCase(name) + " outside of MULTI, or " + REMEDY : null;
        }
        return CROSSSLOT + REMEDY;
    }

    /**
     * Returns the arguments of a command, without the options {@code DB} of COPY if all of them name the database of the command.
     *
     * @param database as clients number it
     */
    public static byte[][] withoutOwnDatabase(CommandSpec command, byte[][] args, int database) {
        if (!command.name().equals("copy") || !namesDatabase(args)) {
            return args;
        }
        List<byte[]> kept = new ArrayList<>();
        for (int i = 0; i < args.length; i++) {
            if (i < 3 || !CommandSpec.lowerCase(args[i]).equals("db")) {
                kept.add(args[i]);
            } else if (++i == args.length || !CommandSpec.lowerCase(args[i]).equals(Integer.toString(database))) {
                return args;
            }
        }
        return kept.toArray(byte[][]::new);
    }

    private static boolean namesDatabase(byte[][] copy) {
        for (int i = 3; i + 1 < copy.length; i++) {
            if (CommandSpec.lowerCase(copy[i]).equals("db")) {
                return true;
            }
        }
        return false;
    }

    private static String upperCase(String name) {
        return name.toUpperCase(Locale.ROOT);
    }
}
