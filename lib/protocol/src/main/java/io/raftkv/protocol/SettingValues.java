package io.raftkv.protocol;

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
 * @param values by name; only those that a client has set
 */
public record SettingValues(long version, SortedMap<String, String> values) {
    /** The level of {@link Feature#CLUSTER_SETTINGS}. */
    public static final int LEVEL = Feature.LEVEL_OF_0_3;

    /** The settings of a new cluster. */
    public static final SettingValues NONE = new SettingValues(0, new TreeMap<>());

    public SettingValues {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    /** Returns the next version, with some values changed or added. */
    public SettingValues with(Map<String, String> changes) {
        SortedMap<String, String> changed = new TreeMap<>(values);
        changed.putAll(changes);
        return new SettingValues(version + 1, changed);
    }

    /** Reads the reply to {@code SETTINGS}. */
    public static SettingValues of(RespValue reply) {
        Fields fields = Fields.of(reply);
        SortedMap<String, String> values = new TreeMap<>();
        fields.get("values").asMap().forEach((name, value) -> values.put(name, value.asText()));
        return new SettingValues(fields.number("version"), values);
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        Fields fields = new Fields();
        values.forEach(fields::add);
        return new Fields()
                .add("version", version)
                .add("values", fields.toReply())
                .toReply();
    }
}
