package io.raftkv.cli.combined;

import io.raftkv.config.NodeAddress;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.SettingScope;
import io.raftkv.protocol.ConfigReport;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingSource;
import io.raftkv.protocol.SettingValues;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The settings of the cluster that the configuration of a node names. All names are those of Redis.
 *
 * <p>Threads: immutable.
 *
 * @param places of the lines of all settings, of any scope
 */
record FileSettings(Lines lines, Map<String, String> places) {
    static final FileSettings NONE = new FileSettings(Lines.NONE, Map.of());

    /** Of all settings of the cluster. */
    static final Map<String, String> DEFAULTS = Collections.unmodifiableMap(
            values(ServerConfig.builder().set("ip", ":1").build(), DisabledCommands.NONE));

    static FileSettings of(NodeSettings settings, ServerConfig server) {
        SortedMap<String, String> values = values(server, settings.disabledCommands());
        Map<String, String> places = settings.places();
        values.keySet().retainAll(places.keySet());
        return new FileSettings(new Lines(values), places);
    }

    private static SortedMap<String, String> values(ServerConfig server, DisabledCommands disabled) {
        SortedMap<String, String> values = new TreeMap<>(Map.of(DisabledCommands.SETTING, disabled.toString()));
        ServerConfig.SETTINGS.rows().stream()
                .filter(row -> row.scope() == SettingScope.CLUSTER)
                .forEach(row -> values.put(row.redisName(), row.redisText(server)));
        return values;
    }

    /** Returns the value that this node would have alone. */
    String valueOf(String name) {
        return Objects.requireNonNullElse(lines.get(name), DEFAULTS.getOrDefault(name, ""));
    }

    /** Returns the changes of the cluster for the lines that were edited since a record. */
    List<SettingEdit> edits(Lines recorded, SettingValues stored, NodeAddress node) {
        SettingSource removed = new SettingSource(SettingSource.Kind.REMOVED, node.toString());
        return lines.editedSince(recorded).stream()
                .filter(DEFAULTS::containsKey)
                .map(name -> new SettingEdit(name, nextValue(name, recorded, stored), sourceOf(name, node, removed)))
                .toList();
    }

    /**
     * Returns what a founder stores. The first one gives each setting a value, so that the line of a node that joins never counts for that
     * node alone. The others only replace defaults, and disable further commands.
     */
    List<SettingEdit> ofFounder(SettingValues stored, NodeAddress node) {
        boolean isFirst = stored.sources().values().stream().allMatch(SettingSource.COMMAND::equals);
        return DEFAULTS.keySet().stream()
                .filter(name -> isFirst ? !stored.values().containsKey(name) : addsTo(stored, name))
                .map(name -> new SettingEdit(
                        name, nextValue(name, Lines.NONE, stored), sourceOf(name, node, SettingSource.DEFAULT)))
                .toList();
    }

    private boolean addsTo(SettingValues stored, String name) {
        return lines.get(name) != null
                && (name.equals(DisabledCommands.SETTING)
                        || stored.sourceOf(name).equals(SettingSource.DEFAULT));
    }

    /** Each disabled command has a line of its own. So an edit enables only the commands whose lines it has removed. */
    private String nextValue(String name, Lines recorded, SettingValues stored) {
        if (!name.equals(DisabledCommands.SETTING)) {
            return valueOf(name);
        }
        return DisabledCommands.in(stored.values())
                .without(DisabledCommands.in(recorded.byName()))
                .with(DisabledCommands.in(lines.byName()))
                .toString();
    }

    private SettingSource sourceOf(String name, NodeAddress node, SettingSource withoutLine) {
        String place = places.get(name);
        return place == null ? withoutLine : new SettingSource(SettingSource.Kind.LINE, place + " at " + node);
    }

    /** Names the settings in force that the lines of this node do not explain. */
    List<String> withoutLine(ConfigReport present) {
        List<String> others = new ArrayList<>();
        present.settings().forEach((name, value) -> {
            // The cluster may disable further commands beside those of the own lines.
            boolean hasLine = lines.get(name) != null && !name.equals(DisabledCommands.SETTING);
            if (DEFAULTS.containsKey(name) && !hasLine && !value.text().equals(valueOf(name))) {
                others.add(name + " " + value);
            }
        });
        return others;
    }
}
