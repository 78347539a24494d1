package io.raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.GeneratedPage;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the figures of README.md from the tables of docs/reference/benchmarks.md. {@code bench/side-by-side.sh --write} runs it. */
class ReadmeFiguresTest {
    private static final String FIGURES = """
            | | RaftKV | Valkey 9.1 | ratio |
            |---|--:|--:|--:|
            | `SET`, synced and replicated (Valkey: `appendfsync always`, `WAIT 1`) | %s |
            | `SET` in pipelines of 16 | %s |
            | `GET` (RaftKV: linearizable; Valkey: from the master alone) | %s |
            | `GET` in pipelines of 16 | %s |
            | `GET` with leases | %s |
            | jobs of BullMQ (Valkey does not wait for its replicas) | %s |
            | seconds to fill a new cluster with 1 GB | %s |
            | seconds until a killed server with 1 GB is whole again | %s |
            | MB of memory for a server with 1 GB | %s |

            - In the first 10 s of a new cluster, `SET` has %s of its warm rate.
            - With 1 GB and at half of the highest rate, `SET` has a median of %s ms and a p99.9 of %s ms. The longest wait is %s ms.
              It is %s ms while all servers write snapshots, and %s ms during a split.
            - With shards on disk, `SET` has %s times the rate of Kvrocks, and `GET` %s times.
            - For the same CPU time, one node executes %s of what Valkey does with small values, and %s with large ones: the mean of
              [all commands](docs/reference/benchmarks.md#each-command). Blocking commands in pipelines are furthest behind.
            - A poll of an empty queue touches no disk, and has %s of Valkey's rate.
            - An idle node with a million values of 100 bytes has %s times the memory of Valkey, and %s times with ten million.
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

        String behind(String column) {
            return cells.get(indexOf(column) + 1);
        }

        String inBrackets(String column) {
            return get(column).replaceAll(".*\\(|\\)", "");
        }

        /** Returns the first of p50, p99 and p99.9. */
        String median() {
            return get("latency").replaceFirst(" / .*", "");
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
        String page = Files.readString(Project.ROOT.resolve("docs/reference/benchmarks.md"));
        String pipelined = "50 × 16 pipelined";
        String large = "[\\d,]+ values of 1,000 bytes";
        String disk = page.substring(page.indexOf("### Shards on disk"));
        Row get = row(page, "`GET`, in flight", "50");
        Row steady = row(page, "`SET`, steady", "half of it.*");
        Row survey = row(page, "CPU in µs.*", "geometric mean .*");
        String figures = FIGURES.formatted(
                row(page, "`SET`, in flight", "50").compare("RaftKV", "Valkey + `WAIT`"),
                row(page, "`SET`, in flight", pipelined).compare("RaftKV", "Valkey + `WAIT`"),
                get.compare("RaftKV", "Valkey"),
                row(page, "`GET`, in flight", pipelined).compare("RaftKV", "Valkey"),
                get.compare("with leases", "Valkey"),
                row(page, "jobs per second", "BullMQ").compare("RaftKV", "Valkey"),
                row(page, large, "filling .*").compare("RaftKV", "Valkey"),
                row(page, large, "a killed server .*").compare("RaftKV", "Valkey"),
                row(page, large, "largest process.*").compare("RaftKV", "Valkey"),
                row(page, "`SET`, 50 in flight", "the first .*").get("to the warm rate"),
                steady.median(),
                steady.tail(),
                steady.get("longest wait"),
                row(page, "`SET`, with snapshots", "all servers .*").get("longest wait"),
                row(page, "`SET`, with a split", "half of the keys .*").get("longest wait"),
                row(disk, "50 in flight", "`SET`").get("ratio"),
                row(disk, "50 in flight", "`GET`").get("ratio"),
                survey.behind("small"),
                survey.behind("large"),
                row(page, "one connection.*", "`RPOP .*").get("ratio"),
                row(page, "resident MB", "1,000,000 × 100 bytes").inBrackets("idle"),
                row(page, "resident MB", "10,000,000 × 100 bytes").inBrackets("idle"));
        GeneratedPage.checkPart("README.md", "ReadmeFiguresTest", figures);
    }

    /**
     * Returns the only row with this name.
     *
     * @param table a pattern for the first cell of its head
     * @param name a pattern for the first cell of the row
     */
    private static Row row(String page, String table, String name) {
        List<Row> rows = Stream.of(page.split("\n\n"))
                .filter(block -> block.startsWith("| "))
                .map(block -> block.lines().map(ReadmeFiguresTest::cells).toList())
                .filter(lines -> lines.get(0).get(0).matches(table))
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
