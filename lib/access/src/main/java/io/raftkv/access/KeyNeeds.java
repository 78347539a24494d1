package io.raftkv.access;

import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * What a command does with its keys: nothing but to look whether they exist, to read or to write.
 *
 * <p>Threads: immutable.
 */
final class KeyNeeds {
    private static final int DEPENDS = -1;

    private final CommandSpec command;
    /** The rights that all keys need, or {@link #DEPENDS}. */
    private final int ofAll;

    KeyNeeds(CommandSpec command) {
        this.command = command;
        List<Integer> needs = command.details().keySpecs().stream()
                .map(spec -> spec.flags().contains("variable_flags") ? DEPENDS : needs(spec.flags()))
                .distinct()
                .toList();
        ofAll = needs.size() == 1 ? needs.get(0) : needs.isEmpty() ? KeyPattern.ALL : DEPENDS;
    }

    private static int needs(List<String> flags) {
        int needed = flags.contains("access") ? KeyPattern.READ : 0;
        return flags.contains("insert") || flags.contains("delete") || flags.contains("update")
                ? needed | KeyPattern.WRITE
                : needed;
    }

    /** Returns the rights that the key at {@code index} needs: a combination of READ and WRITE, perhaps none. */
    int of(int index, byte[][] args) {
        if (ofAll != DEPENDS) {
            return ofAll;
        }
        return switch (command.name()) {
            case "set" -> returnsOldValue(args) ? KeyPattern.ALL : KeyPattern.WRITE;
            case "bitfield" -> onlyReads(args) ? KeyPattern.READ : KeyPattern.ALL;
            default -> {
                // Descriptions name only one destination, but STORE a STORE b writes to the last.
                List<String> flags = command.keyFlags(index, args);
                yield flags.isEmpty() ? KeyPattern.ALL : needs(flags);
            }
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
