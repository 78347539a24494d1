package io.raftkv.kvserver.tools;

import io.raftkv.config.ConfigBuilder;
import io.raftkv.config.ConfigException;
import io.raftkv.config.MemoryLimit;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.SettingRow;
import io.raftkv.config.SettingScope;
import io.raftkv.config.units.Sizes;
import io.raftkv.kvserver.command.CommandException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The present {@link ServerConfig} of this server, as CONFIG returns and changes it. The rows of that record decide names, values and
 * scopes. {@code ServerSettings} connects the values with their users.
 *
 * <p>Threads: filled by one thread before the server starts, then used by any.
 */
final class Settings {
    /** By the names in files and in Redis. */
    private final SortedMap<String, SettingRow> rows = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    private final SortedMap<String, Supplier<Object>> shown = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final SortedMap<String, Function<String, Runnable>> setters = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final RedisSettings withoutEffect = new RedisSettings();
    private final List<User<?>> users = new ArrayList<>();
    private final ServerConfig atStart;
    private final long heapBytes;
    private volatile ServerConfig present;
    private boolean isStarted;

    private record User<T>(Function<ServerConfig, T> value, Consumer<T> receiver, boolean needsFirst) {
        void pass(ServerConfig config) {
            receiver.accept(value.apply(config));
        }
    }

    Settings(ServerConfig atStart, long heapBytes) {
        this.atStart = atStart;
        this.heapBytes = heapBytes;
        this.present = atStart;
        for (SettingRow row : ServerConfig.SETTINGS.rows()) {
            for (String name : List.of(row.name(), row.redisName())) {
                rows.put(name, row);
                shown.put(name, () -> row.redisText(present));
            }
        }
    }

    /** Passes a value to its user at {@link #start}, and after each change. */
    <T> void use(Function<ServerConfig, T> value, Consumer<T> receiver) {
        users.add(new User<>(value, receiver, true));
    }

    /** Like {@link #use}, for a user that was created with the first value. It also gets the changes before {@link #start}. */
    <T> void useChanges(Function<ServerConfig, T> value, Consumer<T> receiver) {
        users.add(new User<>(value, receiver, false));
    }

    /** Sets what CONFIG GET returns for a name. Without a row of this name, clients cannot change it. */
    void show(String name, Supplier<Object> value) {
        shown.put(name, value);
    }

    /** Adds a setting of this server that has no row. {@code setter} checks a value, and returns the task that sets it. */
    void showAndSet(String name, Supplier<Object> value, Function<String, Runnable> setter) {
        show(name, value);
        setters.put(name, setter);
    }

    synchronized void start() {
        isStarted = true;
        users.stream().filter(User::needsFirst).forEach(user -> user.pass(present));
    }

    ServerConfig atStart() {
        return atStart;
    }

    ServerConfig present() {
        return present;
    }

    /** Returns what CONFIG GET shows. */
    String shown(SettingRow row) {
        return Objects.requireNonNull(shown.get(row.redisName())).get().toString();
    }

    /** Returns the row with this name in files or in Redis, in any letter case. */
    @Nullable
    SettingRow row(String name) {
        return rows.get(name);
    }

    /** Visits all names with their values. */
    void forEach(BiConsumer<String, String> visitor) {
        shown.forEach((name, value) -> visitor.accept(name, value.get().toString()));
        withoutEffect.forEach(visitor);
    }

    /**
     * Changes all settings at once, or none.
     *
     * @param changes pairs of a name and a value
     * @return the rows among them, with the texts that give other servers the same change
     */
    synchronized Map<SettingRow, String> set(List<Map.Entry<String, String>> changes) throws CommandException {
        for (Map.Entry<String, String> change : changes) {
            if (!shown.containsKey(change.getKey()) && !withoutEffect.has(change.getKey())) {
                throw new CommandException(
                        "ERR Unknown option or number of arguments for CONFIG SET - '" + change.getKey() + "'");
            }
        }
        ConfigBuilder<ServerConfig> builder = present.toBuilder();
        Map<SettingRow, String> changed = new LinkedHashMap<>();
        List<Runnable> tasks = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (Map.Entry<String, String> change : changes) {
            String name = change.getKey();
            SettingRow row = rows.get(name);
            if (row == null
                    ? !withoutEffect.has(name) && !setters.containsKey(name)
                    : row.scope() == SettingScope.START) {
                throw failed(name, "can't set immutable config");
            } else if (!names.add(row == null ? name.toLowerCase(Locale.ROOT) : row.name())) {
                throw failed(name, "duplicate parameter");
            }
            try {
                if (row == null) {
                    tasks.add(setters.getOrDefault(name, text -> withoutEffect.check(name, text))
                            .apply(change.getValue()));
                } else {
                    builder.set(row.name(), parse(row, change.getValue()));
                    changed.put(row, change.getValue());
                }
            } catch (IllegalArgumentException e) {
                throw failed(name, e.getMessage());
            }
        }
        replace(builder);
        tasks.forEach(Runnable::run);
        changed.replaceAll((row, text) -> restoresMemory(row, text) ? "0" : row.redisText(present));
        return changed;
    }

    private void replace(ConfigBuilder<ServerConfig> builder) throws CommandException {
        ServerConfig before = present;
        try {
            present = builder.build();
        } catch (ConfigException e) {
            throw failed(String.valueOf(e.key()), e.getMessage());
        }
        for (User<?> user : users) {
            if ((isStarted || !user.needsFirst) && !user.value.apply(before).equals(user.value.apply(present))) {
                user.pass(present);
            }
        }
    }

    /**
     * Converts the argument of CONFIG SET.
     *
     * @throws IllegalArgumentException if the value is not allowed; the message is that of Redis
     */
    Object parse(SettingRow row, String text) {
        if (restoresMemory(row, text)) {
            return atStart.maxMemory();
        }
        Object value = row.parseRedis(text);
        long most = heapBytes / 10 * 9;
        if (value instanceof MemoryLimit limit && limit.bytes() > most) {
            throw new IllegalArgumentException("argument must be between " + (1 << 20) + " and " + most + " inclusive");
        }
        return value;
    }

    /** Redis takes 0 for no limit. The heap is one, so each server returns to its own limit. */
    private static boolean restoresMemory(SettingRow row, String text) {
        try {
            return row.name().equals("maxmemory") && Sizes.parse(text) == 0;
        } catch (IllegalArgumentException noSize) {
            return false; // A percentage, or a fault that the row reports.
        }
    }

    private static CommandException failed(String name, @Nullable String reason) {
        return new CommandException("ERR CONFIG SET failed (possibly related to argument '" + name + "') - " + reason);
    }
}
