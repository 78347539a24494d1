package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.CommandException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The settings that only tune the structures and timers of Redis. RaftKV has others, so they have no effect. Applications and their test
 * suites set them, and read them back.
 */
final class TuningRows {
    /** With the defaults of Redis. Those with {@code listpack} have a second name with {@code ziplist}. */
    private static final String DEFAULTS = """
            active-expire-effort 1, activedefrag no, activerehashing yes, busy-reply-threshold 5000, dynamic-hz yes,
            hash-max-listpack-entries 512, hash-max-listpack-value 64, hll-sparse-max-bytes 3000, hz 10,
            lazyfree-lazy-eviction no, lazyfree-lazy-expire no, lazyfree-lazy-server-del no, lazyfree-lazy-user-del no,
            lazyfree-lazy-user-flush no, lfu-decay-time 1, lfu-log-factor 10, list-compress-depth 0, list-max-listpack-size -2,
            maxmemory-eviction-tenacity 10, maxmemory-samples 5, rdbcompression yes, set-max-intset-entries 512,
            set-max-listpack-entries 128, set-max-listpack-value 64, stop-writes-on-bgsave-error yes, stream-node-max-bytes 4096,
            stream-node-max-entries 100, zset-max-listpack-entries 128, zset-max-listpack-value 64""";

    private TuningRows() {}

    static void addTo(Settings settings) {
        for (String row : DEFAULTS.split(",\\s+")) {
            String[] words = row.split(" ");
            AtomicReference<String> value = new AtomicReference<>(words[1]);
            String older = words[0].equals("busy-reply-threshold")
                    ? "lua-time-limit"
                    : words[0].startsWith("set-") ? words[0] : words[0].replace("listpack", "ziplist");
            for (String name : List.of(words[0], older)) {
                settings.add(name, () -> String.valueOf(value.get()), text -> {
                    String checked = check(text, words[1].matches("yes|no"));
                    return () -> value.set(checked);
                });
            }
        }
    }

    private static String check(String text, boolean isFlag) throws CommandException {
        if (!isFlag) {
            return Long.toString(text.matches("\\d+[A-Za-z]+") ? Settings.bytes(text) : Settings.integer(text));
        } else if (!text.matches("(?i)yes|no")) {
            throw new CommandException("argument must be 'yes' or 'no'");
        }
        return text.toLowerCase(Locale.ROOT);
    }
}
