package io.raftkv.kvserver.tools;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.shard.CacheBudget;
import io.raftkv.kvserver.shard.ServerMemory;
import java.util.function.BiFunction;
import java.util.function.Function;

/** The settings of {@code CONFIG} that concern the size of the data. */
final class EvictionRows {
    private static final int MIN_MEMORY = 1 << 20;

    private EvictionRows() {}

    static void addTo(Settings settings, ServerMemory memory) {
        CacheBudget cache = memory.cache();
        long configured = memory.maxBytes();
        settings.add("maxmemory", () -> Long.toString(memory.maxBytes()), text -> {
            // Redis takes 0 for no limit. The heap is one, so the configured limit returns.
            long bytes = Settings.bytes(text);
            return Settings.inRange(
                    bytes == 0 ? configured : bytes, MIN_MEMORY, memory.heapBytes() / 10 * 9, memory::setMaxBytes);
        });
        add(
                settings,
                cache,
                "maxmemory-policy",
                EvictionSettings::maxmemoryPolicy,
                EvictionPolicy::parse,
                EvictionSettings::withPolicy);
        add(
                settings,
                cache,
                "maxmemory-policy-overrides",
                EvictionSettings::maxmemoryPolicyOverrides,
                DatabasePolicies::parse,
                EvictionSettings::withOverrides);
        settings.add(
                "maxdisk-mb",
                0,
                Integer.MAX_VALUE,
                () -> cache.settings().maxdiskMb(),
                megabytes -> cache.change(old -> old.withMaxdiskMb((int) megabytes)));
    }

    private static <T> void add(
            Settings settings,
            CacheBudget cache,
            String name,
            Function<EvictionSettings, T> present,
            Function<String, T> parser,
            BiFunction<EvictionSettings, T, EvictionSettings> change) {
        settings.add(name, () -> present.apply(cache.settings()).toString(), text -> {
            try {
                T value = parser.apply(text);
                return () -> cache.change(old -> change.apply(old, value));
            } catch (IllegalArgumentException e) {
                throw new CommandException(String.valueOf(e.getMessage()));
            }
        });
    }
}
