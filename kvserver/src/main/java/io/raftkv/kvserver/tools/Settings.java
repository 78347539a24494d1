package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.CommandException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The settings that CONFIG returns and changes. {@code ServerSettings} lists them.
 *
 * <p>Threads: filled by one thread before the server starts, then used by any.
 */
final class Settings {
    /** Checks a new value. */
    @FunctionalInterface
    interface Check {
        /**
         * Returns the task that changes the setting.
         *
         * @throws CommandException if the value is not allowed; the message says what is
         */
        Runnable check(String value) throws CommandException;
    }

    /** @param check null if the setting cannot be changed */
    private record Row(Supplier<String> value, @Nullable Check check) {}

    private final SortedMap<String, Row> rows = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    /** Adds a setting that cannot be changed. */
    Settings add(String name, String value) {
        return add(name, () -> value);
    }

    /** Adds a setting that cannot be changed by clients. */
    Settings add(String name, Supplier<String> value) {
        return put(name, new Row(value, null));
    }

    /** A setting of Redis replaces one of the configuration file whose name differs only in letter case. */
    private Settings put(String name, Row row) {
        rows.remove(name);
        rows.put(name, row);
        return this;
    }

    /** Adds a setting that can be changed. */
    Settings add(String name, Supplier<String> value, Check check) {
        return put(name, new Row(value, check));
    }

    /** Adds a setting of Redis of which RaftKV supports one value. Clients may set this value. */
    Settings addOnly(String name, String only) {
        return add(name, () -> only, value -> {
            if (!value.equalsIgnoreCase(only)) {
                throw new CommandException("RaftKV supports only '" + only + "'");
            }
            return () -> {};
        });
    }

    /** Adds a setting that is one of two words. */
    Settings add(String name, String off, String on, BooleanSupplier value, Consumer<Boolean> change) {
        return add(name, () -> value.getAsBoolean() ? on : off, text -> {
            if (!text.equalsIgnoreCase(off) && !text.equalsIgnoreCase(on)) {
                throw new CommandException("argument must be '" + on + "' or '" + off + "'");
            }
            return () -> change.accept(text.equalsIgnoreCase(on));
        });
    }

    /** Adds an integer that can be changed. */
    Settings add(String name, long min, long max, LongSupplier value, LongConsumer change) {
        return add(name, () -> Long.toString(value.getAsLong()), text -> inRange(integer(text), min, max, change));
    }

    static long integer(String text) throws CommandException {
        if (!text.matches("-?\\d{1,18}")) {
            throw new CommandException("argument couldn't be parsed into an integer");
        }
        return Long.parseLong(text);
    }

    static Runnable inRange(long number, long min, long max, LongConsumer change) throws CommandException {
        if (number < min || number > max) {
            throw new CommandException("argument must be between " + min + " and " + max + " inclusive");
        }
        return () -> change.accept(number);
    }

    /** Reads a number of bytes, also with a unit, as in {@code 100mb}. */
    static long bytes(String text) throws CommandException {
        String lower = text.toLowerCase(Locale.ROOT);
        String unit = lower.replaceFirst("^\\d{1,12}", "");
        long factor =
                switch (unit) {
                    case "", "b" -> 1;
                    case "k" -> 1_000;
                    case "kb" -> 1 << 10;
                    case "m" -> 1_000_000;
                    case "mb" -> 1 << 20;
                    case "g" -> 1_000_000_000;
                    case "gb" -> 1 << 30;
                    default -> 0;
                };
        if (factor == 0 || unit.length() == lower.length()) {
            throw new CommandException("argument must be a memory value");
        }
        return factor * Long.parseLong(lower.substring(0, lower.length() - unit.length()));
    }

    /** Returns the value of a setting that exists, in its shortest form. */
    String value(String name) {
        return Objects.requireNonNull(rows.get(name), name).value.get();
    }

    /** Visits all settings by name. */
    void forEach(BiConsumer<String, String> visitor) {
        rows.forEach((name, row) -> visitor.accept(name, row.value.get()));
    }

    /**
     * Checks new values, and returns the task that changes the settings.
     *
     * @param changes pairs of a name and a value
     */
    Runnable check(List<Map.Entry<String, String>> changes) throws CommandException {
        Set<String> names = new HashSet<>();
        for (Map.Entry<String, String> change : changes) {
            if (!rows.containsKey(change.getKey())) {
                throw new CommandException(
                        "ERR Unknown option or number of arguments for CONFIG SET - '" + change.getKey() + "'");
            }
        }
        List<Runnable> tasks = new ArrayList<>();
        for (Map.Entry<String, String> change : changes) {
            String name = change.getKey();
            try {
                Row row = rows.get(name);
                Check check = row == null ? null : row.check;
                if (check == null) {
                    throw new CommandException("can't set immutable config");
                } else if (!names.add(name.toLowerCase(Locale.ROOT))) {
                    throw new CommandException("duplicate parameter");
                }
                tasks.add(check.check(change.getValue()));
            } catch (CommandException e) {
                throw new CommandException(
                        "ERR CONFIG SET failed (possibly related to argument '" + name + "') - " + e.getMessage());
            }
        }
        return () -> tasks.forEach(Runnable::run);
    }
}
