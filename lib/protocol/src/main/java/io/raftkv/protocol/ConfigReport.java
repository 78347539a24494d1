package io.raftkv.protocol;

import io.raftkv.config.HostPort;
import io.raftkv.config.Internal;
import io.raftkv.config.SettingScope;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The settings of one KV server with their sources: the reply to {@code RKV.CONFIG}.
 *
 * <p>Threads: immutable.
 *
 * @param settings by their names in Redis
 * @param notInForce one sentence for each line of the configuration that has lost against another change
 * @param hasSentLines whether the server is a node that has sent its edits to the cluster
 */
@Internal
public record ConfigReport(
        String server, SortedMap<String, Value> settings, List<String> notInForce, boolean hasSentLines) {
    public static final String COMMAND = "RKV.CONFIG";

    /** The source of a value that follows from other settings, or from the heap. */
    public static final String DERIVED = "derived";

    private static final String MAXMEMORY = "maxmemory";

    /** @param source in words */
    public record Value(String text, String source, SettingScope scope) {
        /** Returns whether a line or a command has set the value. */
        public boolean isChosen() {
            return !source.equals(DERIVED) && !source.equals(SettingSource.DEFAULT.toString());
        }

        @Override
        public String toString() {
            return "'" + text + "' (" + source + ")";
        }
    }

    public ConfigReport {
        settings = Collections.unmodifiableSortedMap(new TreeMap<>(settings));
        notInForce = List.copyOf(notInForce);
    }

    /** Reads the reply. */
    public static ConfigReport of(RespValue reply) {
        Fields fields = Fields.of(reply);
        SortedMap<String, Value> settings = new TreeMap<>();
        for (List<String> row : fields.list("settings", item -> item.asList(RespValue::asText))) {
            settings.put(row.get(0), new Value(row.get(1), row.get(2), SettingScope.valueOf(row.get(3))));
        }
        return new ConfigReport(
                fields.get("server").asText(),
                settings,
                fields.list("not-in-force", RespValue::asText),
                fields.number("sent") != 0);
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        List<RespValue> rows = new ArrayList<>();
        settings.forEach(
                (name, value) -> rows.add(RespValue.array(Stream.of(name, value.text, value.source, value.scope.name())
                        .map(RespValue::bulk)
                        .toList())));
        return new Fields()
                .add("server", server)
                .add("settings", RespValue.array(rows))
                .add("not-in-force", notInForce, RespValue::bulk)
                .add("sent", hasSentLines ? 1 : 0)
                .toReply();
    }

    /** Returns the servers by their value of a setting. */
    public static SortedMap<String, List<String>> serversByValue(List<ConfigReport> reports, String name) {
        SortedMap<String, List<String>> servers = new TreeMap<>();
        for (ConfigReport report : reports) {
            Value value = report.settings.get(name);
            if (value != null) {
                servers.computeIfAbsent(value.text, text -> new ArrayList<>()).add(report.server);
            }
        }
        return servers;
    }

    /** Returns one sentence for each setting of the cluster that has several values, and for each group with several values of maxmemory. */
    public static List<String> differences(List<ConfigReport> reports, ShardMap map) {
        Stream<String> ofCluster = reports.stream()
                .flatMap(report -> report.settings.entrySet().stream())
                .filter(setting -> setting.getValue().scope == SettingScope.CLUSTER)
                .map(Map.Entry::getKey)
                .distinct()
                .flatMap(name -> difference(reports, name));
        Stream<String> ofGroups = map.groups().values().stream()
                .map(group -> reports.stream()
                        .filter(report -> report.mayServeIn(group, map))
                        .toList())
                .filter(group -> group.stream().anyMatch(ConfigReport::limitsMemory))
                .flatMap(group -> difference(group, MAXMEMORY));
        return Stream.concat(ofCluster, ofGroups).toList();
    }

    /** A server without a group may come to each one. */
    private boolean mayServeIn(List<String> group, ShardMap map) {
        return isIn(group) || map.groups().values().stream().noneMatch(this::isIn);
    }

    private boolean isIn(List<String> group) {
        return group.stream().map(HostPort::parse).anyMatch(HostPort.parse(server)::equals);
    }

    /** The defaults follow the heaps, which differ a little among equal machines. */
    private boolean limitsMemory() {
        Value limit = settings.get(MAXMEMORY);
        return limit != null && limit.isChosen();
    }

    private static Stream<String> difference(List<ConfigReport> reports, String name) {
        List<String> values = new ArrayList<>();
        serversByValue(reports, name)
                .forEach((text, servers) -> values.add("'" + text + "' at " + String.join(", ", servers)));
        return values.size() < 2
                ? Stream.empty()
                : Stream.of(name + " differs: " + String.join("; ", values) + ". Give these servers the same line");
    }
}
