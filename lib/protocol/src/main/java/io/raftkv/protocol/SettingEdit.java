package io.raftkv.protocol;

import io.raftkv.config.Internal;
import java.util.List;
import java.util.stream.Stream;

/**
 * A new value of a setting of the cluster.
 *
 * <p>Threads: immutable.
 */
@Internal
public record SettingEdit(String name, String value, SettingSource source) {
    /** Returns the command for the coordinator that stores some edits, if the settings still have a version. */
    public static String[] command(long version, List<SettingEdit> edits) {
        return Stream.concat(
                        Stream.of("SETTINGS.EDIT", Long.toString(version)),
                        edits.stream().flatMap(edit -> Stream.of(edit.name, edit.value, edit.source.format())))
                .toArray(String[]::new);
    }
}
