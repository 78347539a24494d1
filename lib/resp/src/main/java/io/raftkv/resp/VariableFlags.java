package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** Finds what a command does with its key, if that depends on its options. Rights in scripts depend on the results, so they never change. */
final class VariableFlags {
    private static final List<String> READS_AND_WRITES = List.of("RW", "access", "update");

    private VariableFlags() {}

    /** @param flags of the {@link KeySpec} */
    static List<String> resolve(String command, List<String> flags, byte[][] args) {
        if (!flags.contains("variable_flags")) {
            return flags;
        }
        return switch (command) {
            case "set" -> returnsOldValue(args) ? READS_AND_WRITES : List.of("OW", "update");
            case "bitfield" -> onlyReads(args) ? List.of("RO", "access") : READS_AND_WRITES;
            case "delex" -> List.of(args.length > 2 ? "RW" : "RM", "delete");
            default -> flags;
        };
    }

    private static boolean returnsOldValue(byte[][] args) {
        for (int i = 3; i < args.length; i++) {
            if (is(args[i], "get")) {
                return true;
            }
        }
        return false;
    }

    private static boolean onlyReads(byte[][] args) {
        int at = 2;
        while (at < args.length) {
            if (is(args[at], "get")) {
                at += 3;
            } else if (is(args[at], "overflow")) {
                at += 2;
            } else {
                return false;
            }
        }
        return true;
    }

    private static boolean is(byte[] arg, String word) {
        return arg.length == word.length() && new String(arg, StandardCharsets.ISO_8859_1).equalsIgnoreCase(word);
    }
}
