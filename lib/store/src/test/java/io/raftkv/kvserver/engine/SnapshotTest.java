package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotTest {
    private static byte[] snapshotOf(Engine engine) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (Engine.Frozen frozen = engine.freeze()) {
            frozen.writeTo(out);
        }
        return out.toByteArray();
    }

    private static PageEngine load(byte[] snapshot) throws IOException {
        return PageEngine.read(new ByteArrayInputStream(snapshot), 0);
    }

    /** An engine that loads a snapshot continues exactly as the engine that wrote it. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    @Tag("full")
    void aLoadedEngineHasTheSameContentAndBytes(long seed) throws IOException {
        Random random = new Random(seed);
        RandomCommands commands = new RandomCommands(new PageEngine(), random, 500);
        for (int round = 0; round < 5; round++) {
            for (int i = 0; i < 1_500; i++) {
                commands.run();
            }
            byte[] snapshot = snapshotOf(commands.engine);
            PageEngine loaded = load(snapshot);
            commands = commands.continueWith(loaded, random);
            commands.assertEqual();
            assertThat(snapshotOf(loaded)).isEqualTo(snapshot);
        }
    }

    /** Pages differ after a snapshot was loaded, but steps, versions and bytes do not. */
    @Test
    void aLoadedEngineTakesTheSameSteps() throws IOException {
        RandomCommands commands = new RandomCommands(new PageEngine(), new Random(1), 200);
        for (int i = 0; i < 5_000; i++) {
            commands.run();
        }
        PageEngine writer = (PageEngine) commands.engine;
        PageEngine loaded = load(snapshotOf(writer));
        RandomCommands other = commands.continueWith(loaded, new Random(2));
        commands = commands.continueWith(writer, new Random(2));
        for (int i = 0; i < 2_000; i++) {
            commands.run();
            other.run();
            assertThat(loaded.steps()).isEqualTo(writer.steps());
        }
        assertThat(snapshotOf(loaded)).isEqualTo(snapshotOf(writer));
    }

    /** The lengths lie around those at which a value gets a tree, a page of its own, or a further piece. */
    @ParameterizedTest
    @ValueSource(ints = {0, 490, 512, 513, 2_020, 2_040, 4_000, 4_001, 70_000})
    void aLoadedEngineHasTheSameTotalsAndDeadlines(int length) throws IOException {
        byte[] value = new byte[length];
        new Random(length).nextBytes(value);
        PageEngine writer = new PageEngine();
        Tx tx = writer.begin(3, 7, 0);
        tx.set(Key.of("string"), value);
        tx.expireAt(Key.of("string"), 2_000);
        tx.write(Key.of("zeros"), length, new byte[0]);
        tx.write(Key.of("short piece"), 0, new byte[] {1});
        tx.write(Key.of("short piece"), length, new byte[0]);
        tx.create(Key.of("list"), Type.LIST).insert(0, value);
        Rows hash = tx.create(Key.of("hash"), Type.HASH);
        hash.put(value, value);
        hash.setTimes(new FieldTimes(1_000, 3_000));
        byte[] snapshot = snapshotOf(writer);

        PageEngine loaded = load(snapshot);

        assertThat(snapshotOf(loaded)).isEqualTo(snapshot);
        assertThat(loaded.bytes()).isEqualTo(writer.bytes()).isEqualTo(loaded.bytes(3));
        assertThat(loaded.expiringKeys(3)).isOne();
        assertThat(loaded.nextDeadlineMs()).isEqualTo(1_000);
        for (String key : new String[] {"string", "zeros", "short piece", "list", "hash"}) {
            assertThat(loaded.begin(3, 8, 0).remove(Key.of(key))).isTrue();
        }
        loaded.tidy(Integer.MAX_VALUE);
        assertThat(loaded.bytes()).isZero();
        assertThat(loaded.heapBytes()).isZero();
    }

    private static byte[] small() throws IOException {
        PageEngine engine = new PageEngine();
        Tx tx = engine.begin(0, 7, 0);
        tx.set(Key.of("a"), new byte[] {1});
        tx.expireAt(Key.of("a"), 1_000);
        tx.write(Key.of("long"), 9_000, new byte[] {1, 0});
        tx.write(Key.of("long"), 20_000, new byte[0]);
        tx.create(Key.of("h"), Type.HASH).put(new byte[] {1}, new byte[] {2});
        tx.create(Key.of("h"), Type.HASH).put(new byte[] {3}, new byte[0]);
        engine.begin(5, 300, 0).create(Key.of("list"), Type.LIST).insert(0, new byte[200]);
        return snapshotOf(engine);
    }

    /** All types, a deadline, and a string with a gap. */
    @Test
    void keepsTheBytesOfVersion1() throws IOException {
        PageEngine engine = new PageEngine();
        engine.setFeatureLevel(1);
        Tx tx = engine.begin(0, 7, 1_000);
        tx.set(Key.of("string"), new byte[] {1, 2, 3});
        tx.expireAt(Key.of("string"), 2_000);
        tx.write(Key.of("long"), 9_000, new byte[] {1, 0});
        tx.write(Key.of("long"), 20_000, new byte[0]);
        for (Type type : new Type[] {Type.HASH, Type.SET, Type.ZSET, Type.STREAM}) {
            Rows rows = engine.begin(0, 300, 1_000).create(Key.of(type.text()), type);
            rows.put(new byte[0], new byte[] {1});
            rows.put(new byte[20], new byte[] {2});
        }
        engine.begin(5, 301, 1_001).create(Key.of("list"), Type.LIST).insert(0, new byte[200]);
        byte[] golden;
        try (InputStream in = getClass().getResourceAsStream("/golden/v1/databases.bin")) {
            golden = in == null ? new byte[0] : in.readAllBytes();
        }
        assertThat(snapshotOf(engine)).isEqualTo(golden);
        assertThat(snapshotOf(PageEngine.read(new ByteArrayInputStream(golden), 1)))
                .isEqualTo(golden);
    }

    @Test
    void refusesADamagedSnapshotWhateverByteIsWrong() throws IOException {
        byte[] whole = small();
        load(whole);
        for (int i = 0; i < whole.length; i++) {
            byte[] damaged = whole.clone();
            damaged[i] ^= 0x21;
            assertThatThrownBy(() -> load(damaged)).as("byte %d", i).isInstanceOf(IOException.class);
            byte[] cut = Arrays.copyOf(whole, i);
            assertThatThrownBy(() -> load(cut)).as("cut at %d", i).isInstanceOf(IOException.class);
        }
    }

    /** The checksum is correct, so that all other checks are reached. A snapshot that is accepted has only one form. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aHostileSnapshotIsRefusedOrValid(long seed) throws IOException {
        Random random = new Random(seed);
        byte[] whole = small();
        int accepted = 0;
        for (int i = 0; i < 10_000; i++) {
            byte[] hostile = whole.clone();
            for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                hostile[8 + random.nextInt(hostile.length - 12)] =
                        (byte) (random.nextBoolean() ? random.nextInt(4) : random.nextInt());
            }
            CRC32C checksum = new CRC32C();
            checksum.update(hostile, 0, hostile.length - 4);
            for (int j = 0; j < 4; j++) {
                hostile[hostile.length - 1 - j] = (byte) (checksum.getValue() >>> 8 * j);
            }
            PageEngine engine;
            try {
                engine = load(hostile);
            } catch (IOException e) {
                continue;
            }
            accepted++;
            assertThat(snapshotOf(engine)).isEqualTo(hostile);
        }
        assertThat(accepted).isBetween(1, 9_999);
    }

    @Test
    void refusesAHigherFeatureLevel() throws IOException {
        PageEngine engine = new PageEngine();
        engine.setFeatureLevel(3);
        byte[] snapshot = snapshotOf(engine);
        assertThat(PageEngine.read(new ByteArrayInputStream(snapshot), 3).featureLevel())
                .isEqualTo(3);
        assertThatThrownBy(() -> PageEngine.read(new ByteArrayInputStream(snapshot), 2))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("level 3");
    }
}
