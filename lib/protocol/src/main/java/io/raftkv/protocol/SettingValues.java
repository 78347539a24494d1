package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The settings that belong to the whole cluster, as the coordinator stores them. Only the KV servers know their meaning.
 *
 * <p>Threads: immutable.
 *
 * @param version grows with each change
 * @param values by name
 * @param sources of the values that were stored from {@link Feature#SETTING_SOURCES} on
 */
public record SettingValues(long version, SortedMap<String, String> values, SortedMap<String, SettingSource> sources) {
    /** The level of {@link Feature#CLUSTER_SETTINGS}. */
    public static final int LEVEL = Feature.LEVEL_OF_0_3;

    /** The settings of a new cluster. */
    public static final SettingValues NONE = new SettingValues(0, new TreeMap<>());

    @Internal
    public SettingValues {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
        sources = Collections.unmodifiableSortedMap(new TreeMap<>(sources));
    }

    @Internal
    @Override
    public SortedMap<String, SettingSource> sources() {
        return sources;
    }

    /** Creates values without sources. */
    public SettingValues(long version, SortedMap<String, String> values) {
        this(version, values, new TreeMap<>());
    }

    /** Returns the next version, with some values changed or added. */
    public SettingValues with(Map<String, String> changes) {
        return with(changes, Map.of());
    }

    /** Returns the next version, with some values and their sources changed or added. */
    @Internal
    public SettingValues with(Map<String, String> changes, Map<String, SettingSource> ofChanges) {
        SortedMap<String, String> nextValues = new TreeMap<>(values);
        nextValues.putAll(changes);
        SortedMap<String, SettingSource> nextSources = new TreeMap<>(sources);
        nextSources.putAll(ofChanges);
        return new SettingValues(version + 1, nextValues, nextSources);
    }

    /** Returns the source of a stored value. */
    @Internal
    public SettingSource sourceOf(String name) {
        return sources.getOrDefault(name, SettingSource.COMMAND);
    }

    /** Returns whether a line or a command has set a value since the cluster has {@link Feature#SETTING_SOURCES}. */
    @Internal
    public boolean isChosenSinceSources(String name) {
        return sources.containsKey(name) && sourceOf(name).isChange();
    }

    /** Returns the values that clients have set. */
    @Internal
    public SettingValues ofClients() {
        SortedMap<String, String> set = new TreeMap<>(values);
        set.keySet().removeIf(name -> sourceOf(name).kind() != SettingSource.Kind.COMMAND);
        SortedMap<String, SettingSource> ofSet = new TreeMap<>(sources);
        ofSet.keySet().retainAll(set.keySet());
        return new SettingValues(version, set, ofSet);
    }

    /** Reads the reply to {@code SETTINGS}. */
    public static SettingValues of(RespValue reply) {
        Fields fields = Fields.of(reply);
        SortedMap<String, String> values = new TreeMap<>();
        fields.get("values").asMap().forEach((name, value) -> values.put(name, value.asText()));
        SortedMap<String, SettingSource> sources = new TreeMap<>();
        if (!fields.get("sources").isNull()) {
            fields.get("sources")
                    .asMap()
                    .forEach((name, source) -> sources.put(name, SettingSource.parse(source.asText())));
        }
        return new SettingValues(fields.number("version"), values, sources);
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        Fields fields = new Fields();
        values.forEach(fields::add);
        Fields all = new Fields().add("version", version).add("values", fields.toReply());
        if (!sources.isEmpty()) {
            Fields texts = new Fields();
            sources.forEach((name, source) -> texts.add(name, source.format()));
            all.add("sources", texts.toReply());
        }
        return all.toReply();
    }
}
