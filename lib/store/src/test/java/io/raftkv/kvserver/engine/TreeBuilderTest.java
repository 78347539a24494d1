package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TreeBuilderTest {
    private final Pages pages = new HeapPages(HeapRoom.UNLIMITED);
    private final TreeBuilder builder = new TreeBuilder(pages);
    private final TreeReader reader = new TreeReader(pages);
    private final TreeEditor editor = new TreeEditor(pages);

    private static byte[] bytes(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Some values are larger than a page or a slot. */
    private static byte[] value(Random random) {
        return bytes(random, random.nextInt(random.nextInt(30) == 0 ? 70_000 : random.nextBoolean() ? 2_100 : 20));
    }

    private void add(byte[] key, byte[] value) {
        int at = builder.add(key, value.length);
        System.arraycopy(value, 0, builder.array(), at, value.length);
    }

    /** A long common beginning of the keys gives inner pages few children, so that a small tree has many levels. */
    @ParameterizedTest
    @CsvSource({"1, 0, 2000", "2, 3000, 300", "3, 30000, 100"})
    void buildsTreesThatAnEditorCanChange(long seed, int commonBytes, int mostRows) {
        Random random = new Random(seed);
        for (int size : new int[] {mostRows, 0, 1, 2, 5, 17, random.nextInt(mostRows)}) {
            TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
            while (model.size() < size) {
                byte[] key = new byte[commonBytes + random.nextInt(12)];
                for (int i = commonBytes; i < key.length; i++) {
                    key[i] = (byte) (random.nextInt(3) - 1);
                }
                model.put(key, value(random));
            }
            builder.begin(true);
            model.forEach(this::add);
            long root = builder.finish();

            assertThat(new TreeChecker(pages, true).check(root)).isEqualTo(size);
            List<byte[]> keys = new ArrayList<>(model.keySet());
            Collections.shuffle(keys, random);
            for (byte[] key : keys) {
                assertThat(reader.find(root, key, key.length)).isTrue();
                assertThat(reader.value()).isEqualTo(model.get(key));
                editor.find(root, key, key.length);
                editor.remove();
                root = editor.root();
            }
            assertThat(root).isEqualTo(Pages.NONE);
            assertThat(pages.usedBytes()).isZero();
        }
    }

    @Test
    void keepsTheOrderOfRowsWithoutKeys() {
        Random random = new Random(1);
        List<byte[]> values = Stream.generate(() -> value(random)).limit(4_000).toList();
        builder.begin(false);
        values.forEach(value -> add(TreeBuilder.NO_KEY, value));
        long root = builder.finish();

        assertThat(new TreeChecker(pages, false).check(root)).isEqualTo(values.size());
        assertThat(Page.level(pages.array(root), Pages.offset(root))).isEqualTo(2);
        for (int rank = 0; rank < values.size(); rank++) {
            reader.at(root, rank);
            assertThat(reader.value()).isEqualTo(values.get(rank));
        }
    }

    @Test
    void storesEachPageOnceAndFull() {
        builder.begin(true);
        for (int i = 0; i < 10_000; i++) {
            add(LongStrings.rowOf(i), new byte[20]);
        }
        TreeChecker checker = new TreeChecker(pages, true);
        checker.check(builder.finish());

        assertThat(pages.changes()).isEqualTo(checker.pageCount());
        assertThat(checker.pageBytes() / checker.pageCount()).isGreaterThan(TreeEditor.MAX_LEAF_BYTES * 9L / 10);
    }
}
