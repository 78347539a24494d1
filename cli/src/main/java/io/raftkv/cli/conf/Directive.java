package io.raftkv.cli.conf;

import io.raftkv.config.ConfigException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One line of a configuration file, or one option.
 *
 * <p>Threads: immutable.
 *
 * @param name in lower case
 * @param file null for an option
 * @param line counted from 1
 */
public record Directive(
        String name, List<String> values, @Nullable Path file, int line) {
    public Directive {
        name = name.toLowerCase(Locale.ROOT);
        values = List.copyOf(values);
    }

    /** Returns the only value. */
    public String value() {
        if (values.size() != 1) {
            boolean hasComment = values.stream().anyMatch(value -> value.startsWith("#"));
            throw wrong("has " + values.size() + " values; allowed: one"
                    + (hasComment
                            ? ", and a comment needs a line of its own"
                            : values.isEmpty() ? "" : ", in quotes if it has spaces"));
        }
        return values.get(0);
    }

    /** Returns the values of a list, which may stand in one pair of quotes, or have commas. */
    public List<String> items() {
        List<String> items = values.stream()
                .flatMap(value -> Stream.of(value.split("[\\s,]+")))
                .filter(item -> !item.isEmpty())
                .toList();
        if (items.isEmpty()) {
            throw wrong("is empty; allowed: one value or more");
        }
        return items;
    }

    /** Returns the value of a flag. An option needs none. */
    public boolean isYes() {
        String text = values.isEmpty() && file == null ? "yes" : value();
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "yes", "true" -> true;
            case "no", "false" -> false;
            default -> throw wrong("'" + text + "' is unknown; allowed: yes or no");
        };
    }

    /** Converts the only value. A failure gets the place of this directive. */
    public <T> T value(Function<String, T> parser) {
        return check(() -> parser.apply(value()));
    }

    /** Runs a step that reads this directive. A failure gets its place. */
    public <T> T check(Supplier<T> step) {
        try {
            return step.get();
        } catch (ConfigException e) {
            throw placed(e);
        } catch (IllegalArgumentException e) {
            throw wrong(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the file and the line, or the option. */
    public String place() {
        return file == null ? "--" + name : file + ":" + line;
    }

    /** Returns a fault with the name and the place of this directive. */
    public ConfigException wrong(String what) {
        return placed(new ConfigException(name, what));
    }

    /** Returns the same fault with the name and the place of this directive. */
    public ConfigException placed(ConfigException fault) {
        return file == null ? fault.as("--" + name) : fault.as(name).at(file, line);
    }

    /** Returns whether a fault has the place of this directive. */
    public boolean isPlaceOf(ConfigException fault) {
        return file == null
                ? fault.file() == null && place().equals(fault.key())
                : file.toString().equals(fault.file()) && line == fault.line();
    }

    /** Shows no values, because they may be passwords. */
    @Override
    public String toString() {
        return name;
    }
}
