package io.raftkv.config;

import io.raftkv.config.units.In;
import io.raftkv.config.units.Unit;
import java.lang.reflect.RecordComponent;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How texts become values of one Java type.
 *
 * <p>Threads: immutable.
 *
 * @param words the type on the reference page
 * @param label stands for a value in the help of the command line
 * @param allowed ends error messages
 * @param parser throws {@link IllegalArgumentException} with a message that ends with {@code allowed}
 */
record SettingType(String words, String label, String allowed, Function<String, Object> parser) {
    static final String NAME_ALLOWED = "allowed: 1 to 64 letters, digits, '.', '-', '_', the first a letter or digit";

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    /** A fault for which {@code CONFIG SET} replies with the words of Redis. */
    static final class Refusal extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        final String ofRedis;

        Refusal(String message, String ofRedis) {
            super(message);
            this.ofRedis = ofRedis;
        }
    }

    static SettingType of(RecordComponent component, Setting setting) {
        Class<?> type = component.getType();
        return switch (type.getSimpleName()) {
            case "int", "long" -> integer(component, setting);
            case "boolean" -> flag();
            case "String" -> shortName();
            case "Path" -> setting.optional() ? path("file", "FILE") : path("folder", "DIR");
            case "Secret" -> new SettingType("password", "PASSWORD", "allowed: any text", Secret::of);
            case "MemoryLimit" -> new SettingType("memory", "SIZE", MemoryLimit.ALLOWED, MemoryLimit::parse);
            case "EventClasses" -> new SettingType("letters", "LETTERS", EventClasses.ALLOWED, EventClasses::parse);
            case "TlsProtocols" -> new SettingType("versions", "VERSIONS", TlsProtocols.ALLOWED, TlsProtocols::parse);
            case "DatabasePolicies" ->
                new SettingType("policies", "N=POLICY,...", DatabasePolicies.ALLOWED, DatabasePolicies::parse);
            case "HostPort" -> new SettingType("address", "ip:port", HostPort.ALLOWED, HostPort::parse);
            case "AdminAddress" -> new SettingType("address", "ip:port", AdminAddress.ALLOWED, AdminAddress::parse);
            case "List" ->
                new SettingType("addresses, repeated", "ip:port,...", HostPort.ALLOWED, SettingType::remoteAddress);
            default -> choice(type);
        };
    }

    private static SettingType integer(RecordComponent component, Setting setting) {
        In in = component.getAnnotation(In.class);
        Unit unit = in == null ? Unit.NONE : in.value();
        long min = setting.min();
        long max = maxOf(component, setting);
        String allowed = "allowed: a whole number from " + min + " to " + max;
        return new SettingType("whole number", "N", allowed, text -> {
            long value;
            try {
                value = unit.parse(text);
            } catch (IllegalArgumentException e) {
                throw new Refusal(
                        e.getMessage() + "; " + allowed + unit.hint(), "argument couldn't be parsed into an integer");
            }
            if (value < min || value > max) {
                throw new Refusal(
                        text + " is out of range; " + allowed + (text.equals(Long.toString(value)) ? "" : " " + unit),
                        "argument must be between " + min + " and " + max + " inclusive");
            }
            if (component.getType() == long.class) {
                return value;
            }
            return Math.toIntExact(value);
        });
    }

    static long maxOf(RecordComponent component, Setting setting) {
        In in = component.getAnnotation(In.class);
        return in == null || in.max().isEmpty() ? setting.max() : in.value().parse(in.max());
    }

    private static SettingType flag() {
        String allowed = "allowed: true or false";
        return new SettingType("flag", "", allowed, text -> switch (text.toLowerCase(Locale.ROOT)) {
            case "true", "yes" -> true;
            case "false", "no" -> false;
            default ->
                throw new Refusal(
                        "'" + text + "' is neither true nor false; " + allowed, "argument must be 'yes' or 'no'");
        });
    }

    private static SettingType choice(Class<?> type) {
        Object[] values = type.getEnumConstants();
        if (values == null) {
            throw new IllegalArgumentException("there are no settings of type " + type);
        }
        String allowed = "allowed: " + join(" or ", values);
        String ofRedis = "argument(s) must be one of the following: "
                + (type == EvictionPolicy.class ? EvictionPolicy.IN_ORDER_OF_REDIS : join(", ", values));
        return new SettingType("word", join("|", values), allowed, text -> Stream.of(values)
                .filter(value -> value.toString().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() -> new Refusal("'" + text + "' is unknown; " + allowed, ofRedis)));
    }

    private static String join(String separator, Object[] values) {
        return Stream.of(values).map(Object::toString).collect(Collectors.joining(separator));
    }

    static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    private static SettingType shortName() {
        return new SettingType("name", "NAME", NAME_ALLOWED, text -> {
            if (isName(text)) {
                return text;
            }
            throw new IllegalArgumentException("'" + text + "' is not a name; " + NAME_ALLOWED);
        });
    }

    private static SettingType path(String words, String label) {
        String allowed = "allowed: a path";
        return new SettingType(words, label, allowed, text -> {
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
}
