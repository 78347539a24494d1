package io.raftkv.cli.ctl;

import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.ConfigReport;
import io.raftkv.protocol.ShardMap;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The settings of all servers.
 *
 * @param missing why a server has sent no report, by its address
 */
record ConfigView(List<ConfigReport> reports, SortedMap<String, String> missing, ShardMap map) {
    static ConfigView read(ReplicaReader reader, Collection<String> servers, ShardMap map) {
        Map<String, CompletableFuture<RespValue>> replies = new TreeMap<>();
        servers.forEach(server -> replies.put(
                server,
                reader.ask(server, ConfigReport.COMMAND)
                        .exceptionally(failure -> RespValue.error(ReplicaReader.reason(failure)))));
        List<ConfigReport> reports = new ArrayList<>();
        SortedMap<String, String> missing = new TreeMap<>();
        replies.forEach((server, awaited) -> {
            RespValue reply = awaited.join();
            if (reply.isError()) {
                missing.put(server, reply.errorMessage());
            } else {
                reports.add(ConfigReport.of(reply));
            }
        });
        return new ConfigView(reports, missing, map);
    }

    /** Names the servers that {@link #warnings} does not cover, in one line for each reason. */
    List<String> gaps() {
        Map<String, List<String>> byReason = new TreeMap<>();
        missing.forEach((server, reason) ->
                byReason.computeIfAbsent(reason, first -> new ArrayList<>()).add(server));
        return byReason.entrySet().stream()
                .map(gap -> "not checked: the settings of " + String.join(", ", gap.getValue()) + ": " + gap.getKey())
                .toList();
    }

    /** Names the lines that are not in force, and the settings that differ though they should not. */
    List<String> warnings() {
        Stream<String> lost = reports.stream().flatMap(report -> report.notInForce().stream()
                .map(line -> "not in force at " + report.server() + ": " + line));
        return Stream.concat(lost, ConfigReport.differences(reports, map).stream())
                .toList();
    }
}
