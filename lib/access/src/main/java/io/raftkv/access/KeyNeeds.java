package io.raftkv.access;

import io.raftkv.resp.CommandSpec;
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
        // Descriptions name only one destination, but STORE a STORE b writes to the last.
        List<String> flags = command.keyFlags(index, args);
        return flags.isEmpty() ? KeyPattern.ALL : needs(flags);
    }
}
