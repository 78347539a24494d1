package io.raftkv.config;

import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One setting of a {@link ConfigTable}: its names, its type, its default and its meaning.
 *
 * <p>Threads: immutable.
 */
public final class SettingRow {
    private static final Pattern CAPITAL = Pattern.compile("(?=[A-Z])");

    private final String name;
    private final String redisName;
    private final String option;
    private final SettingScope scope;
    private final SettingType type;
    private final long max;
    private final @Nullable Object defaultValue;
    private final boolean isRequired;
    /** The value of an optional setting that is absent; null if the setting is not optional. */
    private final @Nullable Object absent;

    private final String defaultText;
    private final String text;
    private final UnaryOperator<Object> accessor;

    /** @param accessor returns the value of the setting in a configuration record */
    SettingRow(RecordComponent component, Setting setting, UnaryOperator<Object> accessor) {
        this.accessor = accessor;
        name = nameOf(component, setting);
        option = "--" + CAPITAL.matcher(component.getName()).replaceAll("-").toLowerCase(Locale.ROOT);
        absent = setting.optional() ? absent(component.getType()) : null;
        RedisName ofRedis = component.getAnnotation(RedisName.class);
        redisName = ofRedis == null ? name : ofRedis.value();
        Changeable changeable = component.getAnnotation(Changeable.class);
        scope = changeable == null ? SettingScope.START : changeable.value();
        type = SettingType.of(component, setting);
        max = SettingType.maxOf(component, setting);
        text = setting.text();
        defaultValue = setting.defaultValue().isEmpty() ? absent : parse(setting.defaultValue());
        isRequired = defaultValue == null && setting.derived().isEmpty();
        defaultText = isRequired
                ? "required"
                : defaultValue == null ? setting.derived() : defaultValue == absent ? "none" : textOf(defaultValue);
    }

    static String nameOf(RecordComponent component, Setting setting) {
        return setting.name().isEmpty() ? component.getName() : setting.name();
    }

    private static Object absent(Class<?> type) {
        return switch (type.getSimpleName()) {
            case "Path" -> Path.of("");
            case "Secret" -> Secret.NONE;
            case "String" -> "";
            default -> throw new IllegalArgumentException("a setting of type " + type + " cannot be optional");
        };
    }

    /** Returns the name in files. */
    public String name() {
        return name;
    }

    /** Returns the name in Redis, which is accepted too. It is {@link #name} unless Redis has another one. */
    public String redisName() {
        return redisName;
    }

    /** Returns what {@code CONFIG SET} changes. */
    public SettingScope scope() {
        return scope;
    }

    /** Returns the name on the command line, such as {@code --cluster-size}. */
    public String option() {
        return option;
    }

    /** Returns what stands for a value in the help of the command line; empty for a flag. */
    public String label() {
        return type.label();
    }

    /** Describes the setting. Other settings are named in backticks. */
    public String text() {
        return text;
    }

    /** Returns whether the setting has no default. */
    public boolean isRequired() {
        return isRequired;
    }

    /** Returns the largest value of a whole number. */
    @Internal
    public long max() {
        return max;
    }

    /** Describes the default. */
    public String defaultText() {
        return defaultText;
    }

    @Nullable
    Object defaultValue() {
        return defaultValue;
    }

    Object valueIn(Record config) {
        return accessor.apply(config);
    }

    /** Returns whether the value must not stand on a command line. */
    public boolean isSecret() {
        return absent instanceof Secret;
    }

    boolean isRepeated() {
        return type.words().endsWith("repeated");
    }

    String allowed() {
        return type.allowed();
    }

    /**
     * Converts a value, or the text of a value, to the type of the setting.
     *
     * @param value for a repeated setting, a collection or a text with commas
     * @throws ConfigException if the value is not allowed
     */
    Object parse(Object value) {
        if (value instanceof Secret) {
            return value; // It has no text.
        }
        if (!isRepeated()) {
            return parseItem(value.toString());
        }
        Collection<?> items = value instanceof Collection<?> list
                ? list
                : List.of(value.toString().split(",", -1));
        return items.stream().map(item -> parseItem(item.toString().strip())).toList();
    }

    /** Converts the value of a setting, or one item of a repeated setting. */
    Object parseItem(String item) {
        if (item.isEmpty() && absent != null) {
            return absent;
        }
        if (item.isEmpty()) {
            throw new ConfigException(name, "is empty; " + allowed());
        }
        try {
            return type.parser().apply(item);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(name, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Converts the argument of {@code CONFIG SET}. It may be all that a file allows, and empty where Redis allows that.
     *
     * @throws IllegalArgumentException if the value is not allowed; the message is that of Redis
     */
    public Object parseRedis(String argument) {
        try {
            return argument.isEmpty() && absent != null ? absent : type.parser().apply(argument);
        } catch (SettingType.Refusal e) {
            throw new IllegalArgumentException(e.ofRedis, e);
        }
    }

    /**
     * Returns the value in a configuration as Redis would write it, and a number without a unit. Earlier releases read this form
     * when the cluster stores it. A setting that cannot change keeps the form of files.
     */
    public String redisText(Record config) {
        Object value = valueIn(config);
        if (scope != SettingScope.START && value instanceof Boolean isOn) {
            return isOn ? "yes" : "no";
        }
        return value instanceof EventClasses classes ? classes.letters() : textOf(value);
    }

    /** Returns the text that {@link #parse} converts to this value. */
    static String textOf(Object value) {
        return value instanceof List<?> list
                ? list.stream().map(String::valueOf).collect(Collectors.joining(", "))
                : value.toString();
    }

    /** Returns the row on the reference page. The head of the page explains addresses and names. */
    String reference(boolean withScope) {
        String range = allowed()
                .replace(HostPort.ALLOWED, "host:port")
                .replace(SettingType.NAME_ALLOWED, "a name")
                .replaceFirst("^allowed: ", "")
                .replace("|", "\\|");
        return "| `" + name + "` | " + type.words() + " | " + defaultText + " | " + range + " | "
                + (withScope ? scope.name().toLowerCase(Locale.ROOT) + " | " : "") + text
                + (redisName.equals(name) ? "" : " Also named `" + redisName + "`.") + " |";
    }
}
