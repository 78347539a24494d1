package io.raftkv.kvserver.command.script;

import io.raftkv.kvserver.command.Callee;
import io.raftkv.kvserver.command.Command;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.CommandSpec;
import java.util.Map;

/**
 * Decides which names a script knows at a feature level. A later command must be unknown, as in the release of that level. Any other error
 * would be another result, because the script can store it.
 *
 * <p>Threads: any; no state.
 */
final class KnownCommands {
    /** Later subcommands, later commands that no shard executes, and those that were known before a shard executed them. The others name their feature by {@link Command#since}. */
    private static final Map<String, Feature> ADDED = Map.ofEntries(
            Map.entry("asking", Feature.REDIS_8),
            Map.entry("bgsave", Feature.REDIS_8),
            Map.entry("client|capa", Feature.REDIS_8),
            Map.entry("cluster|myshardid", Feature.REDIS_8),
            Map.entry("clusterscan", Feature.REDIS_8),
            Map.entry("commandlog", Feature.REDIS_8),
            Map.entry("lastsave", Feature.REDIS_8),
            Map.entry("replconf", Feature.RESULTS_OF_REDIS_8_8),
            Map.entry("rkv.across", Feature.ONE_KEYSPACE),
            Map.entry("rkv.bookmark", Feature.CHANGE_FEED),
            Map.entry("rkv.changes", Feature.CHANGE_FEED),
            Map.entry("rkv.config", Feature.SETTING_SOURCES),
            Map.entry("rkv.cut", Feature.SCRIPT_SAVES),
            Map.entry("rkv.feed", Feature.CHANGE_FEED),
            Map.entry("rkv.limits", Feature.ORDERED_LIMITS),
            Map.entry("rkv.mark", Feature.SCRIPT_MARKS),
            Map.entry("rkv.reserve", Feature.ROOM_FOR_REPLICAS),
            Map.entry("rkv.share", Feature.ONE_KEYSPACE),
            Map.entry("rkv.writes", Feature.WRITE_STOP),
            Map.entry("save", Feature.SCRIPT_SAVES),
            Map.entry("script|show", Feature.REDIS_8),
            Map.entry("shutdown", Feature.SCRIPT_SAVES),
            Map.entry("sync", Feature.RESULTS_OF_REDIS_8_8),
            Map.entry("wait", Feature.STRINGS),
            Map.entry("waitaof", Feature.REDIS_8));

    private KnownCommands() {}

    /** @param row of the callee, or of one of its subcommands */
    static boolean has(int level, Callee callee, CommandSpec row) {
        if (level == FeatureLevel.NEWEST) {
            return true;
        }
        Command command = callee.onDatabase();
        Feature feature = ADDED.getOrDefault(row.name(), command == null ? Feature.STRINGS : command.feature());
        // Release 0.2 has three levels, and knows all its names at each of them.
        return feature.isIn(Math.max(level, Feature.USERS.level()));
    }
}
