package io.raftkv.kvserver.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.Bookmark;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogKeeperTest {
    @ParameterizedTest(name = "{4}")
    @CsvSource(delimiter = '|', textBlock = """
            50 | 90 | 50 | 50 | the slower archive counts
            50 | 90 | 51 | 90 | an archive with a gap does not count
            50 | 90 | 91 | 50 | the index stays if all have a gap
             0 | 90 | 51 |  0 | a new archiver keeps the whole log
               | 90 |  1 |  1 | a new shard keeps its whole log
               | 90 |  2 | 90 | an archive that has missed the beginning of a shard does not count
            """)
    void keepsWhatTwoArchivesCanUse(Long slow, long fast, long firstIndex, long expected, String rule) {
        List<Bookmark> bookmarks = new ArrayList<>(List.of(new Bookmark("archive:fast", fast, 0)));
        if (slow != null) {
            bookmarks.add(new Bookmark("archive:slow", slow, 0));
        }
        assertThat(LogKeeper.firstNeeded(Set.of("archive:slow", "archive:fast"), bookmarks, firstIndex))
                .as(rule)
                .isEqualTo(expected);
    }
}
