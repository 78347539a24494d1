package io.raftkv.overview.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.overview.ClusterView;
import io.raftkv.protocol.ShardMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ChangeTest {
    private static final ShardMap MAP = new ShardMap(
            1,
            List.of(1),
            new TreeMap<>(Map.of(1, List.of("127.0.0.1:7001", "127.0.0.1:7002"), 2, List.of("127.0.0.1:8001"))));

    private static ClusterView view(String silent) {
        return new ClusterView(MAP, List.of(), Map.of(), Map.of(silent, "connection refused"));
    }

    @Test
    void namesTheServersWithoutWhichTheChangeCannotEnd() throws Exception {
        String warning = "The change waits for 127.0.0.1:7002: no reply until now.";
        assertThat(Change.drain(view("127.0.0.1:7002"), "127.0.0.1:7001").effects())
                .contains(warning);
        assertThat(Change.drain(view("127.0.0.1:7001"), "127.0.0.1:7001").effects())
                .noneMatch(effect -> effect.contains("waits"));
        assertThat(Change.move(view("127.0.0.1:8001"), 0, 2).effects())
                .contains("The change waits for 127.0.0.1:8001: no reply until now.");
    }

    @Test
    void previewsSplitsAndMerges() throws Exception {
        ClusterView view = new ClusterView(new ShardMap(1, List.of(1, 2), MAP.groups()), List.of(), Map.of(), Map.of());

        assertThat(Change.split(view, 0).effects())
                .contains("Shard 0 gives 4096 of its 8192 hash slots to a new shard in group 1: 4096-8191.");
        assertThat(Change.split(view, 0).command()).containsExactly("SHARD.SPLIT", "0", "4096");
        assertThat(Change.merge(view, 0, 1).effects()).contains("It first moves from group 1 to group 2.");
        assertThatThrownBy(() -> Change.merge(view, 1, 1)).hasMessage("Shard 1 cannot be merged into itself.");
        assertThatThrownBy(() -> Change.cancel(view, 1)).hasMessage("Shard 1 takes part in no split or merge.");
    }
}
