package io.raftkv.kvserver.command.zset;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SortedSetTest {
    private static final Key KEY = Key.of("k");
    private static final double[] SCORES = {
        Double.NEGATIVE_INFINITY,
        -Double.MAX_VALUE,
        -1.5,
        -Double.MIN_VALUE,
        0,
        Double.MIN_VALUE,
        1,
        1e300,
        Double.POSITIVE_INFINITY
    };

    private final CommandRunner commands = new CommandRunner();

    private SortedSet read() {
        return SortedSet.of(commands.engine.read(0, CommandRunner.TIME_MS), KEY);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static List<SortedSet.Item> sorted(TreeMap<byte[], Double> model) {
        List<SortedSet.Item> items = new ArrayList<>();
        model.forEach((member, score) -> items.add(new SortedSet.Item(member, score)));
        items.sort(SortedSet.BY_RANK);
        return items;
    }

    private static String text(SortedSet.Item item) {
        return new String(item.member(), StandardCharsets.ISO_8859_1) + " " + item.score();
    }

    /** Grows and shrinks a set, so that its index is created and removed, and compares it with a map. */
    @Test
    void behavesAsAMap() {
        Random random = new Random(1);
        TreeMap<byte[], Double> model = new TreeMap<>(Arrays::compareUnsigned);
        for (int step = 0; step < 6_000; step++) {
            boolean grows = step / 1_000 % 2 == 0;
            byte[] member = bytes(Integer.toString(random.nextInt(300)));
            double score = random.nextInt(4) == 0 ? SCORES[random.nextInt(SCORES.length)] : random.nextInt(50) - 25;
            SortedSet set = SortedSet.change(commands.begin(), KEY);
            Double before = model.get(member);
            assertThat(set.score(member)).isEqualTo(before == null ? Double.valueOf(Double.NaN) : before);
            if (random.nextInt(10) < (grows ? 7 : 2)) {
                set.put(member, score);
                model.put(member, score);
                assertThat(set.score(member)).isEqualTo(score);
            } else {
                assertThat(set.remove(member)).isEqualTo(model.remove(member) != null);
            }
            commands.engine.end();
            if (step % 20 == 0) {
                assertEqual(model, random.nextLong(Members.END));
            }
        }
    }

    private void assertEqual(TreeMap<byte[], Double> model, long hash) {
        List<SortedSet.Item> expected = sorted(model);
        SortedSet set = read();
        assertThat(set.size()).isEqualTo(expected.size());
        assertThat(set.items(new Range(0, set.size()))).map(SortedSetTest::text).isEqualTo(texts(expected));
        List<SortedSet.Item> found = new ArrayList<>();
        if (!set.isEmpty()) {
            for (Iterator<SortedSet.Item> at = set.byHash(hash); at.hasNext(); ) {
                found.add(at.next());
            }
        }
        expected.removeIf(item -> SortedSet.hash(item.member()) < hash);
        assertThat(found).map(item -> SortedSet.hash(item.member())).isSorted();
        found.sort(SortedSet.BY_RANK);
        assertThat(texts(found)).isEqualTo(texts(expected));
    }

    private static List<String> texts(List<SortedSet.Item> items) {
        return items.stream().map(SortedSetTest::text).toList();
    }

    /** Rows are part of snapshots. */
    @Test
    void rowsNeverChange() {
        SortedSet set = SortedSet.change(commands.begin(), KEY);
        set.put(bytes("a"), -1.5);
        set.put(bytes("b"), -0.0);
        set.put(bytes("c"), Double.POSITIVE_INFINITY);
        assertThat(rows()).containsExactly("4007ffffffffffff61 ", "800000000000000062 ", "fff000000000000063 ");

        for (int i = 0; i < SortedSet.MAX_WITHOUT_INDEX - 2; i++) {
            set.put(bytes("b" + i), 0);
        }
        assertThat(rows()).hasSize(2 * SortedSet.MAX_WITHOUT_INDEX + 2).contains("fff89db95f95defa61 4007ffffffffffff");
    }

    private List<String> rows() {
        Rows rows = Objects.requireNonNull(commands.engine.read(0, 0).rows(KEY, Type.ZSET));
        List<String> all = new ArrayList<>();
        for (Rows.Cursor at = rows.at(0); at.next(); ) {
            all.add(HexFormat.of().formatHex(at.row()) + " " + HexFormat.of().formatHex(at.value()));
        }
        return all;
    }
}
