package io.raftkv.cli.ctl;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.Table;
import io.raftkv.config.DatabaseSet;
import io.raftkv.config.units.Sizes;
import io.raftkv.overview.Json;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.protocol.FeedStatus;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.text.Units;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The state of the change feed, for people and for programs. */
record FeedReport(FeedStatus status) {

    List<String> lines(Console console) {
        FeedSettings settings = status.settings();
        List<String> lines = new ArrayList<>(List.of(settings == null ? "the change feed is off" : summary(settings)));
        if (!status.isComplete()) {
            lines.add("NOT all shards have this setting; repeat: raftkv ctl feed " + (settings == null ? "off" : "on"));
        }
        if (settings != null) {
            Table shards = new Table("shard", "records", "size", "limit", "reaches back");
            status.shards()
                    .forEach(shard -> shards.row(
                            shard.shard(),
                            Units.count(shard.records()),
                            Units.bytes(shard.bytes()),
                            shard.maxBytes() == 0 ? "-" : Units.bytes(shard.maxBytes()),
                            shard.sinceMs() == 0 ? "-" : Units.age(secondsSince(shard.sinceMs()))));
            lines.addAll(shards.lines(console));
        }
        if (!status.bookmarks().isEmpty()) {
            Table readers = new Table("lag", "mirror or archive");
            status.bookmarks().forEach(mark -> readers.row(Units.age(secondsSince(mark.timeMs())), mark.name()));
            lines.addAll(readers.lines(0));
        }
        return lines;
    }

    private static String summary(FeedSettings settings) {
        String keys = settings.prefixes().isEmpty()
                ? "all keys"
                : settings.prefixes().stream()
                        .map(ServerLink::shown)
                        .collect(Collectors.joining(", ", "the keys that begin with ", ""));
        return "the change feed is on for " + keys
                + (settings.databases().equals(DatabaseSet.ALL) ? "" : " in the databases " + settings.databases())
                + (settings.isElastic() ? "; the shards share their memory, and each" : "; each shard")
                + " keeps up to " + Sizes.text(settings.maxBytes()) + " for "
                + Units.age(settings.maxAgeMs() / 1_000.0);
    }

    private double secondsSince(long timeMs) {
        return Math.max(0, status.timeMs() - timeMs) / 1_000.0;
    }

    String json() {
        FeedSettings settings = status.settings();
        Map<String, @Nullable Object> all = new LinkedHashMap<>();
        all.put("on", settings != null);
        all.put("complete", status.isComplete());
        if (settings != null) {
            all.put("databases", settings.databases());
            all.put(
                    "prefixes",
                    settings.prefixes().stream()
                            .map(prefix -> new String(prefix, StandardCharsets.UTF_8))
                            .toList());
            all.put("maxBytes", settings.maxBytes());
            all.put("maxAgeMs", settings.maxAgeMs());
            all.put("shards", status.shards().stream().map(FeedReport::fields).toList());
        }
        all.put(
                "readers",
                status.bookmarks().stream()
                        .map(mark ->
                                new TreeMap<>(Map.of("name", mark.name(), "lagSeconds", secondsSince(mark.timeMs()))))
                        .toList());
        return Json.of(all);
    }

    private static Map<String, Number> fields(FeedStatus.Shard shard) {
        return new TreeMap<>(Map.of(
                "shard",
                shard.shard(),
                "records",
                shard.records(),
                "bytes",
                shard.bytes(),
                "maxBytes",
                shard.maxBytes(),
                "sinceMs",
                shard.sinceMs()));
    }
}
