package io.raftkv.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.StoredLog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The complete log content of a group, entries included. */
record GroupImage(
        long groupId,
        long incarnation,
        @Nullable Configuration genesis,
        HardState hardState,
        LogPosition logStart,
        List<Entry> entries) {
    GroupImage {
        entries = List.copyOf(entries);
    }

    /** Reads the recovered group, and checks its summary against its entries. */
    static Map<Long, GroupImage> of(SharedLog log) throws IOException {
        TreeMap<Long, GroupImage> images = new TreeMap<>();
        for (RecoveredGroup group : log.recovered().values()) {
            StoredLog stored = group.log();
            List<Entry> entries =
                    log.read(group.groupId(), stored.start().index() + 1, stored.lastIndex(), Long.MAX_VALUE);
            requireDescribed(stored, entries);
            images.put(
                    group.groupId(),
                    new GroupImage(
                            group.groupId(),
                            group.incarnation(),
                            group.genesis(),
                            group.hardState(),
                            stored.start(),
                            entries));
        }
        return images;
    }

    private static void requireDescribed(StoredLog stored, List<Entry> entries) {
        assertThat(entries).hasSize((int) (stored.lastIndex() - stored.start().index()));
        assertThat(stored.configurations())
                .isEqualTo(entries.stream()
                        .filter(entry -> entry.type() == Entry.Type.CONFIGURATION)
                        .toList());
        long index = stored.start().index();
        for (StoredLog.Run run : stored.runs()) {
            assertThat(run.firstIndex()).isEqualTo(index + 1);
            index = run.lastIndex();
            for (Entry entry : entries) {
                if (entry.index() >= run.firstIndex() && entry.index() <= run.lastIndex()) {
                    assertThat(entry.term()).isEqualTo(run.term());
                }
            }
        }
        assertThat(entries)
                .allMatch(entry ->
                        entry.timeMs() <= stored.lastTimeMs() && entry.clusterTimeMs() <= stored.lastClusterTimeMs());
    }
}
