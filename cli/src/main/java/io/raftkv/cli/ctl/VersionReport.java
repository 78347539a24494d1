package io.raftkv.cli.ctl;

import io.raftkv.admin.BuildInfo;
import io.raftkv.overview.ProcessStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Shows the versions and commits that the processes of a cluster run. A process that has not reported its version counts for none.
 *
 * <p>Threads: immutable.
 */
record VersionReport(List<ProcessStatus> processes) {
    /** Returns whether the processes run more than one build. */
    boolean isMixed() {
        return addressesByBuild().size() > 1;
    }

    /** Returns one line if all processes run the same build, and otherwise a further line for each build. */
    List<String> lines() {
        Map<BuildInfo, List<String>> builds = addressesByBuild();
        List<String> lines = new ArrayList<>();
        if (builds.size() > 1) {
            lines.add("versions are mixed:");
            builds.forEach((build, addresses) -> lines.add("  " + build + ": " + String.join(", ", addresses)));
        } else if (builds.isEmpty()) {
            lines.add("version: no process has reported one");
        } else {
            builds.forEach((build, addresses) -> lines.add(
                    "version: " + build + ", on " + addresses.size() + " of " + processes.size() + " processes"));
        }
        return lines;
    }

    /** Returns the processes for a JSON document. The names are those of {@code ctl servers}. */
    List<Map<String, Object>> toFields() {
        return processes.stream().map(VersionReport::fields).toList();
    }

    private static Map<String, Object> fields(ProcessStatus process) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("address", process.address());
        fields.put("kind", process.isCoordinator() ? "coordinator" : "server");
        if (process.hasMetrics()) {
            fields.put("release", process.build().version());
            fields.put("commit", process.build().commit());
        }
        return fields;
    }

    private Map<BuildInfo, List<String>> addressesByBuild() {
        return processes.stream()
                .filter(ProcessStatus::hasMetrics)
                .collect(Collectors.groupingBy(
                        ProcessStatus::build,
                        LinkedHashMap::new,
                        Collectors.mapping(ProcessStatus::address, Collectors.toList())));
    }
}
