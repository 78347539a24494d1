package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TreeEditorTest {
    private final Pages pages = new HeapPages(HeapRoom.UNLIMITED);
    private final TreeEditor editor = new TreeEditor(pages);
    private final TreeReader reader = new TreeReader(pages);
    private long root = Pages.NONE;

    private static byte[] bytes(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private void put(byte[] key, byte[] value) {
        if (editor.find(root, key, key.length)) {
            editor.resize(value.length);
        } else {
            editor.insert(key, key.length, value.length);
        }
        write(value);
    }

    private void write(byte[] value) {
        assertThat(editor.valueLength()).isEqualTo(value.length);
        System.arraycopy(value, 0, editor.array(), editor.valueAt(), value.length);
        root = editor.root();
    }

    private boolean remove(byte[] key) {
        if (!editor.find(root, key, key.length)) {
            return false;
        }
        editor.remove();
        root = editor.root();
        return true;
    }

    private void assertContent(TreeMap<byte[], byte[]> model) {
        assertThat(new TreeChecker(pages, true).check(root)).isEqualTo(model.size());
        long rank = 0;
        for (Map.Entry<byte[], byte[]> entry : model.entrySet()) {
            byte[] key = entry.getKey();
            assertThat(reader.rank(root, key, key.length)).isEqualTo(rank);
            reader.at(root, rank++);
            assertThat(reader.key()).isEqualTo(key);
            assertThat(reader.value()).isEqualTo(entry.getValue());
            assertThat(reader.find(root, key, key.length)).isTrue();
            assertThat(reader.value()).isEqualTo(entry.getValue());
        }
    }

    /** Keys with long common beginnings, of any length; values that are larger than a page or a slot. */
    private static byte[] key(Random random, int shape) {
        byte[] key = bytes(random, random.nextInt(10));
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (key[i] % 3);
        }
        return switch (shape) {
            case 0 -> key;
            case 1 -> random.nextInt(10) == 0 ? join(new byte[random.nextInt(9_000)], key) : key;
            default -> join(new byte[30_000], key);
        };
    }

    private static byte[] join(byte[] a, byte[] b) {
        byte[] all = Arrays.copyOf(a, a.length + b.length);
        System.arraycopy(b, 0, all, a.length, b.length);
        return all;
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 5, 6, 7, 8, 9})
    @Tag("full")
    @Tag("soak")
    void behavesAsASortedMapWithFurtherSeeds(long seed) {
        behavesAsASortedMap(seed);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    @Tag("full")
    void behavesAsASortedMap(long seed) {
        Random random = new Random(seed);
        int shape = (int) (seed % 3);
        int large = random.nextInt(3) * 10;
        TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
        int steps = shape == 2 ? 1_500 : 10_000;
        for (int i = 0; i < steps; i++) {
            byte[] key = key(random, shape);
            // Grows, shrinks, and grows again.
            if (random.nextInt(10) < (i / (steps / 5) % 2 == 0 ? 2 : 8)) {
                assertThat(remove(key)).isEqualTo(model.remove(key) != null);
            } else {
                byte[] value = bytes(random, random.nextInt(100) < large ? random.nextInt(9_000) : random.nextInt(60));
                if (random.nextInt(500) == 0) {
                    value = bytes(random, 100_000);
                }
                put(key, value);
                model.put(key, value);
            }
            if (i % (steps / 20) == 0) {
                assertContent(model);
            }
        }
        assertContent(model);
        for (Iterator<byte[]> keys = model.keySet().iterator(); keys.hasNext(); ) {
            assertThat(remove(keys.next())).isTrue();
            keys.remove();
        }
        assertThat(root).isEqualTo(Pages.NONE);
        assertThat(pages.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void behavesAsAList(long seed) {
        Random random = new Random(seed);
        List<byte[]> model = new ArrayList<>();
        int large = random.nextInt(3) * 10;
        for (int i = 0; i < 20_000; i++) {
            int rank = random.nextInt(model.size() + 1);
            byte[] value = bytes(random, random.nextInt(100) < large ? random.nextInt(9_000) : random.nextInt(60));
            boolean removes = random.nextInt(10) < (i / 4_000 % 2 == 0 ? 2 : 8);
            editor.at(root, rank);
            if (rank < model.size() && removes) {
                editor.remove();
                root = editor.root();
                model.remove(rank);
            } else if (rank < model.size() && random.nextBoolean()) {
                editor.resize(value.length);
                write(value);
                model.set(rank, value);
            } else {
                editor.insert(value.length);
                write(value);
                model.add(rank, value);
            }
            if (i % 1_000 == 0 || i == 19_999) {
                assertThat(new TreeChecker(pages, false).check(root)).isEqualTo(model.size());
                for (int j = 0; j < model.size(); j++) {
                    reader.at(root, j);
                    assertThat(reader.value()).isEqualTo(model.get(j));
                }
            }
        }
    }

    @Test
    void leavesFullPagesIfRowsArriveInOrder() {
        for (boolean atEnd : new boolean[] {true, false}) {
            root = Pages.NONE;
            for (int i = 0; i < 100_000; i++) {
                editor.at(root, atEnd ? i : 0);
                editor.insert(37);
                write(new byte[37]);
            }
            TreeChecker checker = new TreeChecker(pages, false);
            assertThat(checker.check(root)).isEqualTo(100_000);
            assertThat(checker.pageCount()).isLessThan(100_000 * 40 / 2_000 * 110 / 100);
        }
    }

    @Test
    void mergesPagesAfterRemovals() {
        Random random = new Random(1);
        List<byte[]> keys = new ArrayList<>();
        for (int i = 0; i < 100_000; i++) {
            byte[] key = bytes(random, 16);
            put(key, new byte[16]);
            keys.add(key);
        }
        TreeChecker full = new TreeChecker(pages, true);
        assertThat(full.check(root)).isEqualTo(100_000);
        for (byte[] key : keys.subList(0, 99_000)) {
            assertThat(remove(key)).isTrue();
        }
        TreeChecker rest = new TreeChecker(pages, true);
        assertThat(rest.check(root)).isEqualTo(1_000);
        assertThat(rest.pageCount()).isLessThan(full.pageCount() / 30);
    }
}
