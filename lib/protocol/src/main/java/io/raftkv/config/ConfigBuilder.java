package io.raftkv.config;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects settings by their names in files or in Redis, and builds a configuration record from them. A setting that is not
 * set has its default.
 *
 * <p>Threads: one at a time.
 *
 * @param <C> the configuration record
 */
public final class ConfigBuilder<C extends Record> {
    private final ConfigTable<C> table;
    private final Map<String, Object> values = new HashMap<>();
    /** The lines of the values that come from {@code file}. */
    private final Map<String, Integer> lines = new HashMap<>();

    private final @Nullable Path file;
    private final int rootLine;

    ConfigBuilder(ConfigTable<C> table, @Nullable Path file, int rootLine) {
        this.table = table;
        this.file = file;
        this.rootLine = rootLine;
    }

    /**
     * Sets a value, also in place of a value from the file.
     *
     * @param value of the type of the setting, or its text; a list may be a text with commas
     * @throws ConfigException if there is no such setting, or the value is not allowed
     */
    public ConfigBuilder<C> set(String name, Object value) {
        SettingRow row = table.row(name);
        values.put(row.name(), row.parse(value));
        lines.remove(row.name());
        return this;
    }

    /** Like {@link #set}, unless the file or an earlier call has set the value. */
    public ConfigBuilder<C> setIfAbsent(String name, Object value) {
        return values.containsKey(table.row(name).name()) ? this : set(name, value);
    }

    /** Returns the value that the setting had before, or null. */
    @Nullable
    Object put(String name, Object value, int line) {
        lines.put(name, line);
        return values.put(name, value);
    }

    /**
     * Returns a value or its default.
     *
     * @throws ConfigException if the setting has neither
     */
    public <T> T get(String name, Class<T> type) {
        return type.cast(get(table.row(name).name()));
    }

    Object get(String name) {
        Object value = values.get(name);
        if (value == null) {
            value = table.defaultValue(name, this);
        }
        if (value == null) {
            throw new ConfigException(name, "is missing; " + table.row(name).allowed());
        }
        return value;
    }

    /**
     * Builds the record.
     *
     * @throws ConfigException if a setting is missing, or two settings contradict each other
     */
    public C build() {
        try {
            return table.bind(this);
        } catch (ConfigException e) {
            boolean isOverridden = values.containsKey(e.key()) && !lines.containsKey(e.key());
            throw file == null || isOverridden ? e : e.at(file, lines.getOrDefault(e.key(), rootLine));
        }
    }
}
