package io.raftkv.config;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a configuration record, read from the {@link Setting} annotations of its components. A component without
 * the annotation is a record that groups further settings.
 *
 * <p>Threads: immutable.
 *
 * @param <C> the configuration record
 */
public final class ConfigTable<C extends Record> {
    private final Class<C> type;
    private final String title;
    private final List<String> wrappers;
    private final Map<String, Function<ConfigBuilder<C>, @Nullable Object>> derived;
    private final Map<String, SettingRow> rows = new LinkedHashMap<>();
    /** The rows by their names in files and in Redis. */
    private final Map<String, SettingRow> byAnyName = new HashMap<>();

    /**
     * Reads the annotations of a record.
     *
     * @param title names what such a file configures
     * @param wrappers the XML elements around the settings, from the outside in; they may be left out in YAML
     * @param derived computes defaults that follow from other settings; null: the setting is required
     */
    public ConfigTable(
            Class<C> type,
            String title,
            List<String> wrappers,
            Map<String, Function<ConfigBuilder<C>, @Nullable Object>> derived) {
        this.type = type;
        this.title = title;
        this.wrappers = List.copyOf(wrappers);
        this.derived = Map.copyOf(derived);
        addRows(type, config -> config);
    }

    private void addRows(Class<?> group, UnaryOperator<Object> find) {
        for (RecordComponent component : group.getRecordComponents()) {
            UnaryOperator<Object> value =
                    config -> reflect(() -> component.getAccessor().invoke(find.apply(config)));
            Setting setting = component.getAnnotation(Setting.class);
            if (setting == null) {
                addRows(component.getType(), value);
            } else {
                SettingRow row = new SettingRow(component, setting, value);
                rows.put(row.name(), row);
                byAnyName.put(row.name(), row);
                byAnyName.put(row.redisName(), row);
            }
        }
    }

    /** Returns all settings in the order of the record. */
    public Collection<SettingRow> rows() {
        return rows.values();
    }

    SettingRow row(String name) {
        SettingRow row = byAnyName.get(name);
        if (row == null) {
            throw new ConfigException(name, "is unknown; allowed: " + names());
        }
        return row;
    }

    boolean has(String name) {
        return byAnyName.containsKey(name);
    }

    String names() {
        return String.join(", ", rows.keySet());
    }

    String title() {
        return title;
    }

    List<String> wrappers() {
        return wrappers;
    }

    /** Starts with the defaults. */
    public ConfigBuilder<C> builder() {
        return new ConfigBuilder<>(this, null, 0);
    }

    /** Starts with the settings of a record. */
    public ConfigBuilder<C> builder(C config) {
        ConfigBuilder<C> builder = builder();
        rows.values().forEach(row -> builder.set(row.name(), row.valueIn(config)));
        return builder;
    }

    /**
     * Starts with the settings of a file: YAML if its name ends with {@code .yaml} or {@code .yml}, else XML.
     *
     * @throws ConfigException if the file cannot be read, or one of its settings is unknown, repeated or not allowed
     */
    public ConfigBuilder<C> read(Path file) {
        return new ConfigFile<>(this, file).read();
    }

    /** Reads a complete file, as {@link #read} does, and builds the record. */
    public C load(Path file) {
        return read(file).build();
    }

    /**
     * Checks the values of the first settings, in the order of the record.
     *
     * @throws ConfigException if a value is not allowed
     */
    public void check(Object... values) {
        Iterator<SettingRow> next = rows.values().iterator();
        for (Object value : values) {
            next.next().parse(value);
        }
    }

    /** Returns the values of all settings as texts, by their names in files. */
    public Map<String, String> values(C config) {
        Map<String, String> values = new LinkedHashMap<>();
        rows.values().forEach(row -> values.put(row.name(), SettingRow.textOf(row.valueIn(config))));
        return values;
    }

    @Nullable
    Object defaultValue(String name, ConfigBuilder<C> builder) {
        Function<ConfigBuilder<C>, @Nullable Object> function = derived.get(name);
        if (function == null) {
            return row(name).defaultValue();
        }
        Object value = function.apply(builder);
        return value == null ? null : row(name).parse(value);
    }

    C bind(ConfigBuilder<C> builder) {
        return type.cast(bind(type, builder));
    }

    private Object bind(Class<?> group, ConfigBuilder<C> builder) {
        RecordComponent[] components = group.getRecordComponents();
        Class<?>[] types = new Class<?>[components.length];
        Object[] values = new Object[components.length];
        for (int i = 0; i < components.length; i++) {
            Setting setting = components[i].getAnnotation(Setting.class);
            types[i] = components[i].getType();
            values[i] =
                    setting == null ? bind(types[i], builder) : builder.get(SettingRow.nameOf(components[i], setting));
        }
        return reflect(() -> group.getConstructor(types).newInstance(values));
    }

    private interface Reflection {
        Object run() throws ReflectiveOperationException;
    }

    private static Object reflect(Reflection call) {
        try {
            return call.run();
        } catch (InvocationTargetException e) {
            throw e.getCause() instanceof ConfigException wrong ? wrong : new IllegalStateException(e.getCause());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("configuration records and their constructors have to be public", e);
        }
    }

    /** Returns the section of the reference page on this kind of file. */
    public String reference() {
        boolean withScope = rows.values().stream().anyMatch(row -> row.scope() != SettingScope.START);
        String head = "| setting | type | default | allowed | " + (withScope ? "scope | " : "") + "meaning |\n"
                + "|---".repeat(withScope ? 6 : 5) + "|\n";
        String body =
                rows.values().stream().map(row -> row.reference(withScope)).collect(Collectors.joining("\n", "", "\n"));
        String capital = title.substring(0, 1).toUpperCase(Locale.ROOT) + title.substring(1);
        String path = wrappers.stream().map(wrapper -> "<" + wrapper + ">").collect(Collectors.joining());
        return "## " + capital + "\n\nIn XML, inside `" + path + "`.\n\n" + head + body;
    }
}
