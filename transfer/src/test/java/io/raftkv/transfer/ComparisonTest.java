package io.raftkv.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.RdbCode;
import io.raftkv.rdb.RdbReader;
import io.raftkv.rdb.RdbRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ComparisonTest {
    private static final long SOON_MS = System.currentTimeMillis();
    private static final long NEVER = RdbRecord.NO_DEADLINE;

    private final Comparison comparison = new Comparison();
    private final Visitor source = comparison.source(new Keyspace(null, true, null));
    private final Visitor cluster = comparison.cluster(RealDeadlines.SAME);

    @AfterEach
    void close() throws IOException {
        comparison.close();
    }

    /** Passes a value in parts of this length. */
    private static void add(Visitor side, String key, long deadlineMs, int partBytes, int code, String... items)
            throws IOException {
        DumpOutput out = new DumpOutput(code);
        if (code != RdbCode.STRING) {
            out.length(code == RdbCode.HASH ? items.length / 2 : items.length);
        }
        Stream.of(ServerLink.bytes(items)).forEach(out::string);
        RdbReader.readDump(ServerLink.word(key), deadlineMs, out.finish(), partBytes, side.from(0));
    }

    private List<String> differences() throws IOException {
        return comparison.result(false, 0).first().stream()
                .map(difference -> new String(difference.key(), StandardCharsets.UTF_8))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "0, abcdef, abcdef, true",
        "0, abcdef, abcdfe, false",
        "1, a b c, a b c, true",
        "1, a b c, b a c, false",
        "1, a a, a a a, false",
        "2, a b c, c a b, true",
        "2, ax by, ay bx, false",
        "4, a 1 b 2, b 2 a 1, true",
        "4, a 1 b 2, a 2 b 1, false",
        "4, a b, b a, false"
    })
    void partsAndTheOrderOfMembersDoNotMatter(int code, String first, String second, boolean areEqual)
            throws IOException {
        add(source, "k", NEVER, 1_000, code, first.split(" "));
        add(cluster, "k", NEVER, 1, code, second.split(" "));
        assertThat(differences()).hasSize(areEqual ? 0 : 1);
    }

    @Test
    void whatHasExpiredOrWasWithdrawnIsNoDifference() throws IOException {
        add(source, "expires", SOON_MS, 9, RdbCode.STRING, "v");
        add(source, "lost", NEVER, 9, RdbCode.STRING, "v");
        cluster.mark();
        add(cluster, "lost", NEVER, 9, RdbCode.STRING, "v");
        add(cluster, "deleted", NEVER, 9, RdbCode.STRING, "v");
        cluster.withdraw();
        cluster.mark();
        add(cluster, "changed", NEVER, 9, RdbCode.STRING, "v");
        comparison.excuse(0, ServerLink.word("changed"));
        assertThat(differences()).containsExactly("lost");
    }
}
