package io.raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.GeneratedPage;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the figures of README.md from the tables of docs/benchmarks.md. {@code bench/side-by-side.sh --write} runs it. */
class ReadmeFiguresTest {
    private static final String FIGURES = """
            | | RaftKV | Valkey 9.1 | ratio |
            |---|--:|--:|--:|
            | `SET`, synced and replicated (Valkey: `appendfsync always`, `WAIT 1`) | %s |
            | `GET` (RaftKV: linearizable; Valkey: from the master alone) | %s |
            | `GET` with leases | %s |
            | jobs of BullMQ (Valkey does not wait for its replicas) | %s |

            - A new cluster is slower: in its first 10 s, `SET` has %s of this rate.
            - With 1 GB of data, the process of a server is %s times as large as the data.
            - With a round trip of 2 ms between the servers, and at half of the highest rate, the p99.9 of `SET` is %s ms. While the leader
              writes snapshots, it is %s ms.
            """;

    /** One row of a table, with the names of its columns. */
    private record Row(List<String> columns, List<String> cells) {
        String get(String column) {
            return cells.get(indexOf(column));
        }

        /** Returns the rates of two systems and their ratio, which is the first one behind both rates. */
        String compare(String own, String other) {
            int later = Math.max(indexOf(own), indexOf(other));
            int ratio = later + columns.subList(later, columns.size()).indexOf("ratio");
            assertThat(ratio).as("a ratio in %s", columns).isGreaterThan(later);
            return String.join(" | ", get(own), get(other), cells.get(ratio));
        }

        /** Returns the last of p50, p99 and p99.9. */
        String tail() {
            return get("latency").replaceFirst(".* / ", "");
        }

        private int indexOf(String column) {
            assertThat(columns).containsOnlyOnce(column);
            return columns.indexOf(column);
        }
    }

    @Test
    void theFiguresAreThoseOfTheBenchmarks() throws IOException {
        String page = Files.readString(Project.ROOT.resolve("docs/benchmarks.md"));
        Row get = row(page, "`GET`, in flight", "50");
        String figures = FIGURES.formatted(
                row(page, "`SET`, in flight", "50").compare("RaftKV", "Valkey + `WAIT`"),
                get.compare("RaftKV", "Valkey"),
                get.compare("with leases", "Valkey"),
                row(page, "jobs per second", "BullMQ").compare("RaftKV", "Valkey"),
                row(page, "`SET`, 50 in flight", "the first 10 s").get("to the warm rate"),
                row(page, "1,000,000 values of 1,000 bytes", "after .* of overwriting")
                        .get("ratio"),
                row(page, "`SET`", "half of that rate").tail(),
                row(page, "`SET`", "the same while the leader writes snapshots.*")
                        .tail());
        GeneratedPage.checkPart("README.md", "ReadmeFiguresTest", figures);
    }

    /**
     * Returns the only row with this name.
     *
     * @param table the first cell of its head
     * @param name a pattern for the first cell of the row
     */
    private static Row row(String page, String table, String name) {
        List<Row> rows = Stream.of(page.split("\n\n"))
                .filter(block -> block.startsWith("| " + table + " |"))
                .map(block -> block.lines().map(ReadmeFiguresTest::cells).toList())
                .flatMap(lines -> lines.stream().map(cells -> new Row(lines.get(0), cells)))
                .filter(row -> row.cells().get(0).matches(name))
                .toList();
        assertThat(rows).as("the row '%s' of the table '%s'", name, table).hasSize(1);
        return rows.get(0);
    }

    private static List<String> cells(String line) {
        return Stream.of(line.split("\\|")).skip(1).map(String::strip).toList();
    }
}
