package io.raftkv.overview.dashboard;

import io.raftkv.overview.Json;
import io.raftkv.overview.MetricValues;
import io.raftkv.overview.ProcessStatus;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The JSON document from which the browser draws the page "Load".
 *
 * <p>Threads: any; no state.
 */
final class LoadDocument {
    private static final String DURATION = "raftkv_command_duration_seconds";

    private LoadDocument() {}

    static String of(LoadReader.Interval interval) {
        LoadReader.Moment before = interval.before();
        LoadReader.Moment now = interval.now();
        double seconds = before == null ? 0 : (now.nanos() - before.nanos()) / 1e9;
        Map<String, MetricValues> growth =
                ProcessStatus.growth(before == null ? List.of() : before.servers(), now.servers());
        List<Object> servers = new ArrayList<>();
        for (ProcessStatus server : now.servers()) {
            servers.add(
                    server(server, growth.getOrDefault(server.address(), MetricValues.NONE), Math.max(seconds, 1e-3)));
        }
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("seconds", seconds);
        document.put("servers", servers);
        document.put(
                "traffic",
                before == null
                        ? List.of()
                        : Arrays.stream(now.traffic().since(before.traffic()))
                                .boxed()
                                .toList());
        return Json.of(document);
    }

    private static Map<String, Object> server(ProcessStatus server, MetricValues growth, double seconds) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("address", server.address());
        fields.put("state", server.state());
        fields.put("level", server.severity());
        for (String kind : List.of("read", "write")) {
            String label = "kind=\"" + kind + "\"";
            fields.put(kind + "s", growth.get(DURATION + "_count{" + label + "}") / seconds);
            fields.put(kind + "Median", growth.quantile(0.5, DURATION, label));
            fields.put(kind + "P99", growth.quantile(0.99, DURATION, label));
        }
        fields.put("sync", growth.quantile(0.99, "raftkv_disk_wal_fsync_duration_seconds", ""));
        fields.put("cpu", growth.get("process_cpu_seconds_total") / seconds);
        fields.put("clients", server.metrics().get("raftkv_clients_connected"));
        fields.put("memory", server.metrics().get("raftkv_memory_used_bytes"));
        fields.put("memoryMax", server.metrics().get("raftkv_memory_max_bytes"));
        fields.put("accounts", server.metrics().byLabel("raftkv_memory_account_bytes"));
        fields.put("freeHeap", server.metrics().get("raftkv_memory_free_bytes"));
        if (server.metrics().get("raftkv_disk_shards") > 0) {
            double hits = growth.get("raftkv_disk_cache_hits_total");
            double misses = growth.get("raftkv_disk_cache_misses_total");
            fields.put("data", server.metrics().get("raftkv_disk_data_bytes"));
            fields.put("cacheHits", hits + misses == 0 ? 1 : hits / (hits + misses));
        }
        return fields;
    }
}
