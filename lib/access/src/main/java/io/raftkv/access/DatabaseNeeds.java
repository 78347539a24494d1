package io.raftkv.access;

import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Which databases a command uses. The numbers are those that clients see. The keys of the cluster port count as database 0. */
final class DatabaseNeeds {

    /** They use or show keys of all databases. */
    private static final Set<String> OF_ALL = Set.of("flushall", "rkv.backup", "rkv.bigkeys", "rkv.hotkeys", "sync");

    private static final Set<String> ON_DATA = Set.of("keyspace", "read", "write");

    private final String name;
    private final boolean usesSelected;

    DatabaseNeeds(String name, Set<String> categories, boolean hasKeys) {
        this.name = name;
        this.usesSelected = !name.equals("swapdb") && (hasKeys || !Collections.disjoint(categories, ON_DATA));
    }

    /**
     * Returns why some databases do not suffice for a request, or null.
     *
     * @param selected or {@link User#NO_DATABASE}
     */
    @Nullable
    MissingRight check(Set<Integer> allowed, int selected, byte[][] args) {
        if (OF_ALL.contains(name) || usesSelected && selected != User.NO_DATABASE && !allowed.contains(selected)) {
            return new MissingRight(MissingRight.Reason.DATABASE, 0, name.getBytes(StandardCharsets.UTF_8));
        }
        for (int i = 1; i < args.length; i++) {
            // The command itself refuses a text that is no number.
            String text = namesDatabase(args, i) ? CommandSpec.lowerCase(args[i]) : "";
            if (text.matches("\\d{1,9}") && !allowed.contains(Integer.parseInt(text))) {
                return new MissingRight(MissingRight.Reason.DATABASE, i, args[i]);
            }
        }
        return null;
    }

    private boolean namesDatabase(byte[][] args, int index) {
        return switch (name) {
            case "select", "swapdb" -> true;
            case "move" -> index == 2;
            case "copy" -> index > 3 && CommandSpec.lowerCase(args[index - 1]).equals("db");
            default -> false;
        };
    }
}
