package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyPathsTest {
    private static final int KEYS = 3_000;

    private final PageEngine engine = new PageEngine();

    /** Twenty keys share each position, so that they span several leaves. */
    private static Key key(int number) {
        return Key.at(
                Key.of("position " + number / 20).position(), ("key " + number).getBytes(StandardCharsets.US_ASCII));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void knownPathsChangeNoResult(long seed) {
        Random random = new Random(seed);
        Map<Key, byte[]> model = new HashMap<>();
        int[] announced = new int[View.KEYS_AHEAD];
        for (int index = 1; index <= 30_000; index++) {
            // Grows, shrinks, and grows again.
            boolean removes = random.nextInt(10) < (index / 6_000 % 2 == 0 ? 2 : 9);
            Key written =
                    key(random.nextBoolean() ? announced[random.nextInt(announced.length)] : random.nextInt(KEYS));
            Engine.Savepoint undone = random.nextInt(20) == 0 ? engine.save() : null;
            write(
                    index,
                    written,
                    removes ? null : new byte[random.nextInt(400)],
                    undone == null ? model : new HashMap<>());
            if (random.nextInt(10) == 0) {
                Arrays.setAll(announced, i -> random.nextInt(KEYS));
                long[] positions = Arrays.stream(announced)
                        .mapToLong(number -> key(number).position())
                        .toArray();
                engine.read(0, 0).lookAhead(positions, random.nextInt(positions.length + 1));
            }
            if (undone != null) {
                undone.undo();
            } else if (random.nextInt(100) == 0) {
                engine.tidy(1_000);
            }
            for (int i = 0; i < 3; i++) {
                Key read = key(announced[random.nextInt(announced.length)] ^ random.nextInt(4));
                assertThat(engine.read(0, 0).get(read))
                        .as("%s after %d writes", read, index)
                        .isEqualTo(model.get(read));
            }
        }
    }

    private void write(long index, Key key, byte[] value, Map<Key, byte[]> model) {
        Tx tx = engine.begin(0, index, 0);
        if (value == null) {
            tx.remove(key);
            model.remove(key);
        } else {
            Arrays.fill(value, (byte) index);
            tx.set(key, value);
            model.put(key, value);
        }
    }

    @Test
    void aReadSearchesItsKeyOnceAndNotAtAllAfterItWasAnnounced() {
        List<Key> keys =
                IntStream.range(0, 20_000).mapToObj(i -> Key.of("key " + i)).toList();
        keys.forEach(key -> engine.begin(0, 1, 0).set(key, new byte[100]));
        View view = engine.read(0, 0);
        long before = engine.searches();

        assertThat(view.bytes(keys.get(100))).isGreaterThan(100);
        assertThat(view.get(keys.get(100))).hasSize(100);
        assertThat(engine.searches()).isEqualTo(before + 1);

        List<Key> announced = keys.subList(0, 8);
        view.lookAhead(announced.stream().mapToLong(Key::position).toArray(), announced.size());
        announced.forEach(key -> assertThat(view.get(key)).hasSize(100));
        assertThat(engine.searches()).isEqualTo(before + 1);
    }
}
