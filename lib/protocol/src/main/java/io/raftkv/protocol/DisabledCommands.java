package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.CommandSpec;
import java.util.Collections;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The commands that {@code rename-command NAME ""} has taken from clients. Only the lines of nodes set them.
 *
 * <p>Threads: immutable.
 *
 * @param names in lower case
 */
@Internal
public record DisabledCommands(SortedSet<String> names) {
    /** The name among the settings of the cluster. */
    public static final String SETTING = "rename-command";

    public static final DisabledCommands NONE = parse("");

    public DisabledCommands {
        names = Collections.unmodifiableSortedSet(new TreeSet<>(names));
    }

    /** Reads names with spaces between them. */
    public static DisabledCommands parse(String text) {
        return new DisabledCommands(Stream.of(text.split(" "))
                .filter(name -> !name.isEmpty())
                .collect(Collectors.toCollection(TreeSet::new)));
    }

    /** Reads the value of {@link #SETTING}, which may be absent. */
    public static DisabledCommands in(Map<String, String> settings) {
        return parse(settings.getOrDefault(SETTING, ""));
    }

    public DisabledCommands with(DisabledCommands others) {
        return parse(this + " " + others);
    }

    public DisabledCommands without(DisabledCommands others) {
        SortedSet<String> rest = new TreeSet<>(names);
        rest.removeAll(others.names);
        return new DisabledCommands(rest);
    }

    public boolean isEmpty() {
        return names.isEmpty();
    }

    /** Returns whether the command with this name, in any letter case, is disabled. */
    public boolean has(byte[] name) {
        return !names.isEmpty() && names.contains(CommandSpec.lowerCase(name));
    }

    /** Returns the text that {@link #parse} reads. */
    @Override
    public String toString() {
        return String.join(" ", names);
    }
}
