package io.raftkv.overview;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Describes the state of the cluster in one sentence.
 *
 * <p>Threads: any; no state.
 */
public final class ClusterSummary {
    private ClusterSummary() {}

    /** Returns how many shards serve, and which servers do not reply. */
    public static String of(ClusterView view) {
        List<ClusterView.Shard> shards = view.shards();
        Map<String, Long> counts = new LinkedHashMap<>();
        List.of("without a leader", "without a group", "moving", "splitting", "merging", "serving")
                .forEach(kind -> counts.put(kind, 0L));
        shards.forEach(shard -> counts.merge(kind(view, shard), 1L, Long::sum));
        String kinds = counts.entrySet().stream()
                .filter(kind -> kind.getValue() > 0)
                .map(kind -> (kind.getValue() == shards.size() ? "all" : kind.getValue()) + " " + kind.getKey())
                .collect(Collectors.joining(", "));
        int servers = view.replicas().size() + view.silent().size();
        String silent = String.join(", ", view.silent().keySet());
        String counted = number(shards.size(), "shard") + ": " + kinds + "; ";
        if (servers == 0) {
            return counted + "no servers";
        }
        return counted + number(servers, "server") + ": "
                + (silent.isEmpty() ? "all up" : view.replicas().size() + " up, no reply from " + silent);
    }

    private static String number(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    private static String kind(ClusterView view, ClusterView.Shard shard) {
        if (shard.gid() == 0) {
            return "without a group";
        }
        if (!shard.isInPlace()) {
            return shard.serves() ? "moving" : "without a leader";
        }
        MigrationProgress progress = MigrationProgress.from(view, shard);
        return progress == null ? "serving" : progress.migration().isMerge() ? "merging" : "splitting";
    }
}
