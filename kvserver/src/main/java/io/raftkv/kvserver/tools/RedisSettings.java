package io.raftkv.kvserver.tools;

import io.raftkv.config.units.Unit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/**
 * The settings of Redis that have no effect in RaftKV. Applications and their test suites set them, and read them back. They cannot
 * stand in a file.
 *
 * <p>Threads: any.
 */
final class RedisSettings {
    /** RaftKV has other structures and timers. With the defaults of Redis. Those with {@code listpack} have a second name with {@code ziplist}. */
    private static final String TUNING = """
            active-expire-effort 1, activedefrag no, activerehashing yes, busy-reply-threshold 5000, dynamic-hz yes,
            hash-max-listpack-entries 512, hash-max-listpack-value 64, hll-sparse-max-bytes 3000, hz 10,
            lazyfree-lazy-eviction no, lazyfree-lazy-expire no, lazyfree-lazy-server-del no, lazyfree-lazy-user-del no,
            lazyfree-lazy-user-flush no, lfu-decay-time 1, lfu-log-factor 10, list-compress-depth 0, list-max-listpack-size -2,
            maxmemory-eviction-tenacity 10, maxmemory-samples 5, rdbcompression yes, set-max-intset-entries 512,
            set-max-listpack-entries 128, set-max-listpack-value 64, stop-writes-on-bgsave-error yes, stream-node-max-bytes 4096,
            stream-node-max-entries 100, zset-max-listpack-entries 128, zset-max-listpack-value 64""";

    /** The only values that RaftKV supports. Clients may set them. */
    private static final Map<String, String> ONLY =
            Map.of("acl-pubsub-default", "resetchannels", "appendonly", "yes", "appendfsync", "always");

    /** @param parser returns the text that CONFIG GET shows */
    private record Row(AtomicReference<String> value, UnaryOperator<String> parser) {}

    private final SortedMap<String, Row> rows = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    private final MissedEffects missed = new MissedEffects();

    RedisSettings() {
        ONLY.forEach((name, only) -> rows.put(name, new Row(new AtomicReference<>(only), text -> only(only, text))));
        for (String line : TUNING.split(",\\s+")) {
            String[] words = line.split(" ");
            Row row = new Row(
                    new AtomicReference<>(words[1]),
                    words[1].matches("yes|no") ? RedisSettings::flag : RedisSettings::number);
            String older = words[0].equals("busy-reply-threshold")
                    ? "lua-time-limit"
                    : words[0].startsWith("set-") ? words[0] : words[0].replace("listpack", "ziplist");
            List.of(words[0], older).forEach(name -> rows.put(name, row));
        }
    }

    boolean has(String name) {
        return rows.containsKey(name);
    }

    void forEach(BiConsumer<String, String> visitor) {
        rows.forEach((name, row) -> visitor.accept(name, String.valueOf(row.value.get())));
    }

    /**
     * Checks a value, and returns the task that changes one of these settings.
     *
     * @throws IllegalArgumentException if the value is not allowed; the message is that of Redis
     */
    Runnable check(String name, String text) {
        Row row = Objects.requireNonNull(rows.get(name), name);
        String value = row.parser.apply(text);
        return () -> {
            row.value.set(value);
            missed.report(name.toLowerCase(Locale.ROOT), value);
        };
    }

    private static String only(String only, String text) {
        if (!text.equalsIgnoreCase(only)) {
            throw new IllegalArgumentException("RaftKV supports only '" + only + "'");
        }
        return only;
    }

    private static String flag(String text) {
        if (!text.matches("(?i)yes|no")) {
            throw new IllegalArgumentException("argument must be 'yes' or 'no'");
        }
        return text.toLowerCase(Locale.ROOT);
    }

    private static String number(String text) {
        try {
            return Long.toString(Unit.BYTES.parse(text));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    text.matches("\\d+[A-Za-z]+")
                            ? "argument must be a memory value"
                            : "argument couldn't be parsed into an integer",
                    e);
        }
    }
}
