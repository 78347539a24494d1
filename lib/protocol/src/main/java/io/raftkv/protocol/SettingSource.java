package io.raftkv.protocol;

import io.raftkv.config.Internal;

/**
 * Where a stored setting of the cluster has its value from.
 *
 * <p>Threads: immutable.
 *
 * @param place the node, and its file or option; empty unless the kind concerns one node
 */
@Internal
public record SettingSource(Kind kind, String place) {
    public static final SettingSource DEFAULT = new SettingSource(Kind.DEFAULT, "");
    public static final SettingSource ADOPTED = new SettingSource(Kind.ADOPTED, "");
    public static final SettingSource COMMAND = new SettingSource(Kind.COMMAND, "");

    /** The names are stored. */
    public enum Kind {
        /** The setting was never set. */
        DEFAULT,
        /** All nodes had this line before the cluster stored lines. */
        ADOPTED,
        /** {@code CONFIG SET}, which a restore uses too. */
        COMMAND,
        /** A line of a founder, or an edited one. */
        LINE,
        /** The default, after a line was removed. */
        REMOVED
    }

    /**
     * Reads the result of {@link #format}.
     *
     * @throws IllegalArgumentException if the kind is unknown
     */
    public static SettingSource parse(String text) {
        String[] parts = text.split(" ", 2);
        return new SettingSource(Kind.valueOf(parts[0]), parts.length < 2 ? "" : parts[1]);
    }

    /** Returns the form in commands, replies and files. */
    public String format() {
        return place.isEmpty() ? kind.name() : kind.name() + " " + place;
    }

    /** Returns false if the cluster has only noted a value that was in force already. */
    public boolean isChange() {
        return kind != Kind.DEFAULT && kind != Kind.ADOPTED;
    }

    /** Returns the words for operators. */
    @Override
    public String toString() {
        return switch (kind) {
            case DEFAULT -> "default";
            case ADOPTED -> "all nodes at the upgrade";
            case COMMAND -> "CONFIG SET or restore";
            case LINE -> place;
            case REMOVED -> "line removed at " + place;
        };
    }
}
