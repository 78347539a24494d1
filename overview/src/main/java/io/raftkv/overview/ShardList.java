package io.raftkv.overview;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Formats lists of shards in short form: {@code shards 2, 6, 10-15}.
 *
 * <p>Threads: any; no state.
 */
public final class ShardList {
    private ShardList() {}

    /** Returns {@code shard 3} or {@code shards 2, 6, 10-15}. */
    public static String of(List<ClusterView.Shard> shards) {
        List<Integer> numbers =
                shards.stream().map(ClusterView.Shard::number).sorted().toList();
        List<String> ranges = new ArrayList<>();
        for (int from = 0, to; from < numbers.size(); from = to + 1) {
            to = from;
            while (to + 1 < numbers.size() && numbers.get(to + 1) == numbers.get(to) + 1) {
                to++;
            }
            // Two neighbours are listed one by one.
            if (to == from + 1) {
                to = from;
            }
            ranges.add(numbers.get(from) + (to == from ? "" : "-" + numbers.get(to)));
        }
        return (numbers.size() == 1 ? "shard " : "shards ") + String.join(", ", ranges);
    }

    /** Returns each text once, after the shards that it applies to: {@code shards 2, 6: no leader; shard 7: ...}. */
    public static String grouped(Map<ClusterView.Shard, String> texts) {
        Map<String, List<ClusterView.Shard>> byText = new LinkedHashMap<>();
        texts.forEach((shard, text) ->
                byText.computeIfAbsent(text, key -> new ArrayList<>()).add(shard));
        List<String> groups = new ArrayList<>();
        byText.forEach((what, alike) -> groups.add(of(alike) + ": " + what));
        return String.join("; ", groups);
    }
}
