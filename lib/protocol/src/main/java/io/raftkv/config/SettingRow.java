package io.raftkv.config;

import java.lang.reflect.RecordComponent;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One setting of a {@link ConfigTable}: its names, its type, its default and its meaning.
 *
 * <p>Threads: immutable.
 */
public final class SettingRow {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
    private static final Pattern CAPITAL = Pattern.compile("(?=[A-Z])");

    private final String name;
    private final String option;
    private final Type type;
    private final @Nullable Object defaultValue;
    private final boolean isRequired;
    /** The value of an optional setting that is absent; null if the setting is not optional. */
    private final @Nullable Object absent;

    private final String defaultText;
    private final String text;
    private final UnaryOperator<Object> accessor;

    /**
     * How texts become values of one Java type.
     *
     * @param words the type on the reference page
     * @param label stands for a value in the help of the command line
     * @param allowed ends error messages
     * @param parser throws {@link IllegalArgumentException} with a message that ends with {@code allowed}
     */
    private record Type(String words, String label, String allowed, Function<String, Object> parser) {}

    /** @param accessor returns the value of the setting in a configuration record */
    SettingRow(RecordComponent component, Setting setting, UnaryOperator<Object> accessor) {
        this.accessor = accessor;
        name = nameOf(component, setting);
        option = "--" + CAPITAL.matcher(component.getName()).replaceAll("-").toLowerCase(Locale.ROOT);
        absent = setting.optional() ? absent(component.getType()) : null;
        type = absent instanceof Path ? file() : type(component.getType(), setting.min(), setting.max());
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

    private static Type type(Class<?> type, int min, int max) {
        return switch (type.getSimpleName()) {
            case "int" -> integer(min, max);
            case "boolean" -> flag();
            case "String" -> shortName();
            case "Path" -> folder();
            case "Secret" -> new Type("password", "PASSWORD", "allowed: any text", Secret::of);
            case "MemoryLimit" -> new Type("memory", "SIZE", MemoryLimit.ALLOWED, MemoryLimit::parse);
            case "EventClasses" -> new Type("letters", "LETTERS", EventClasses.ALLOWED, EventClasses::parse);
            case "TlsProtocols" -> new Type("versions", "VERSIONS", TlsProtocols.ALLOWED, TlsProtocols::parse);
            case "DatabasePolicies" ->
                new Type("policies", "N=POLICY,...", DatabasePolicies.ALLOWED, DatabasePolicies::parse);
            case "HostPort" -> new Type("address", "ip:port", HostPort.ALLOWED, HostPort::parse);
            case "AdminAddress" -> new Type("address", "ip:port", AdminAddress.ALLOWED, AdminAddress::parse);
            case "List" -> new Type("addresses, repeated", "ip:port,...", HostPort.ALLOWED, SettingRow::remoteAddress);
            default -> choice(type);
        };
    }

    private static Type integer(int min, int max) {
        String allowed = "allowed: a whole number from " + min + " to " + max;
        return new Type("whole number", "N", allowed, text -> {
            if (text.matches("-?[0-9]{1,10}")) {
                long value = Long.parseLong(text);
                if (value >= min && value <= max) {
                    return (int) value;
                }
                throw new IllegalArgumentException(value + " is out of range; " + allowed);
            }
            throw new IllegalArgumentException("'" + text + "' is not a whole number; " + allowed);
        });
    }

    private static Type flag() {
        String allowed = "allowed: true or false";
        return new Type("flag", "", allowed, text -> {
            if (text.equals("true") || text.equals("false")) {
                return text.equals("true");
            }
            throw new IllegalArgumentException("'" + text + "' is neither true nor false; " + allowed);
        });
    }

    private static Type choice(Class<?> type) {
        Object[] values = type.getEnumConstants();
        if (values == null) {
            throw new IllegalArgumentException("there are no settings of type " + type);
        }
        String allowed = "allowed: " + join(" or ", values);
        return new Type("word", join("|", values), allowed, text -> {
            for (Object value : values) {
                if (value.toString().equals(text)) {
                    return value;
                }
            }
            throw new IllegalArgumentException("'" + text + "' is unknown; " + allowed);
        });
    }

    private static String join(String separator, Object[] values) {
        return Stream.of(values).map(Object::toString).collect(Collectors.joining(separator));
    }

    static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    private static Type shortName() {
        String allowed = "allowed: 1 to 64 letters, digits, '.', '-', '_', the first a letter or digit";
        return new Type("name", "NAME", allowed, text -> {
            if (isName(text)) {
                return text;
            }
            throw new IllegalArgumentException("'" + text + "' is not a name; " + allowed);
        });
    }

    private static Type folder() {
        return path("folder", "DIR");
    }

    private static Type file() {
        return path("file", "FILE");
    }

    private static Type path(String words, String label) {
        String allowed = "allowed: a path";
        return new Type(words, label, allowed, text -> {
            try {
                return Path.of(text);
            } catch (InvalidPathException e) {
                throw new IllegalArgumentException(
                        "'" + text + "' is not a path: " + e.getReason() + "; " + allowed, e);
            }
        });
    }

    private static HostPort remoteAddress(String text) {
        HostPort address = HostPort.parse(text);
        if (address.port() == 0) {
            throw new IllegalArgumentException("'" + text + "' has port 0; a port from 1 to 65535 is allowed");
        }
        return address;
    }

    /** Returns the name in files. */
    public String name() {
        return name;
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

    /** Returns the text that {@link #parse} converts to this value. */
    static String textOf(Object value) {
        return value instanceof List<?> list
                ? list.stream().map(String::valueOf).collect(Collectors.joining(", "))
                : value.toString();
    }

    /** Returns the row on the reference page. */
    String reference() {
        String range = allowed().replaceFirst("^allowed: ", "").replace("|", "\\|");
        return "| `" + name + "` | " + type.words() + " | " + defaultText + " | " + range + " | " + text + " |";
    }
}
