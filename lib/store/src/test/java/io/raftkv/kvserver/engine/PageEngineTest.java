package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.kvserver.command.hash.Hash;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PageEngineTest {
    private static final Key LARGE = Key.of("large");

    private record Opened(Engine.Frozen frozen, Future<?> read) {}

    /** Several frozen states are open. Another thread compares each one with the model at its freeze, while commands are executed. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    @Tag("full")
    void behavesAsTheModelAndFrozenStatesNeverChange(long seed) throws Exception {
        PageEngine engine = new PageEngine();
        Random random = new Random(seed);
        RandomCommands commands = new RandomCommands(engine, random, seed % 2 == 0 ? 20 : 300);
        List<Opened> open = new ArrayList<>();
        ExecutorService reader = Executors.newSingleThreadExecutor();
        int frozenStates = 0;
        try {
            for (int i = 0; i < 5_000; i++) {
                commands.run();
                if (random.nextInt(500) == 0) {
                    commands.assertEqual();
                }
                if (random.nextInt(100) == 0 && open.size() < 4) {
                    open.add(freeze(commands, reader));
                    frozenStates++;
                }
                if (!open.isEmpty() && random.nextInt(100) == 0) {
                    Opened closed = open.remove(random.nextInt(open.size()));
                    closed.read.get();
                    closed.frozen.close();
                }
            }
            commands.assertEqual();
            for (Opened each : open) {
                each.read.get();
                each.frozen.close();
            }
        } finally {
            reader.shutdownNow();
        }
        assertThat(frozenStates).isGreaterThan(20);
        for (int i = 0; i < RandomCommands.DATABASES; i++) {
            engine.begin(i, commands.index + 1, commands.timeMs).clear();
        }
        engine.end();
        while (engine.tidy(100)) {}
        assertThat(engine.heapBytes()).isZero();
        assertThat(engine.bytes()).isZero();
        assertThat(engine.size()).isZero();
        assertThat(engine.expiringKeys()).isZero();
    }

    private static Opened freeze(RandomCommands commands, ExecutorService reader) {
        Engine.Frozen frozen = commands.engine.freeze();
        ModelDatabase[] model = commands.copyOfModel();
        long timeMs = commands.timeMs;
        return new Opened(frozen, reader.submit(() -> {
            for (int i = 0; i < model.length; i++) {
                RandomCommands.assertEqual(frozen.read(i), model[i], timeMs);
            }
        }));
    }

    private static byte[] row(int i) {
        return ByteBuffer.allocate(4).putInt(i).array();
    }

    private static PageEngine withMillionRows() {
        PageEngine engine = new PageEngine();
        Rows rows = engine.begin(0, 1, 0).create(LARGE, Type.HASH);
        for (int i = 0; i < 1_000_000; i++) {
            rows.put(row(i), new byte[4]);
        }
        Tx tx = engine.begin(0, 2, 0);
        tx.expireAt(LARGE, 1_000);
        for (int i = 0; i < 10_000; i++) {
            tx.set(Key.of("k" + i), new byte[4]);
        }
        engine.end();
        return engine;
    }

    /** Each step changes few pages, also while a frozen state holds all of them. */
    @Test
    @Tag("full")
    void largeValuesAreRemovedAndRenamedInConstantSteps() throws Exception {
        for (boolean frozen : new boolean[] {false, true}) {
            PageEngine engine = withMillionRows();
            long full = engine.heapBytes();
            Engine.Frozen state = frozen ? engine.freeze() : null;
            long changes = engine.pageChanges();
            Key other = Key.of("other");
            engine.begin(0, 3, 0).rename(LARGE, other);
            assertThat(engine.begin(0, 4, 0).rows(other, Type.HASH).size()).isEqualTo(1_000_000);
            assertThat(engine.begin(0, 5, 0).remove(other)).isTrue();
            engine.begin(0, 6, 0).clear();
            assertThat(engine.steps()).isEqualTo(1);
            assertThat(engine.size()).isZero();
            assertThat(engine.pageChanges() - changes).isLessThan(150);
            assertThat(engine.heapBytes()).isGreaterThan(full * 9 / 10);
            if (frozen) {
                assertThat(state.read(0).rows(LARGE, Type.HASH).size()).isEqualTo(1_000_000);
                state.close();
            }
            int calls = 0;
            for (; engine.tidy(1_000); calls++) {
                assertThat(engine.pageChanges() - changes).isLessThan(150 + 1_000L * (calls + 1) * 2);
            }
            assertThat(calls).isGreaterThan(10);
            assertThat(engine.heapBytes()).isZero();
        }
    }

    /** Some pages are left in each slab. They move together, so that the other slabs are released. */
    @Test
    void givesMemoryBackAfterMostKeysWereDeleted() {
        PageEngine engine = new PageEngine();
        Random random = new Random(1);
        for (int i = 0; i < 100_000; i++) {
            engine.begin(0, i + 1, 0).set(Key.of("k" + i), new byte[random.nextInt(1_000)]);
        }
        long full = engine.heapBytes() + engine.freeBytes();
        for (int i = 0; i < 100_000; i++) {
            if (random.nextInt(10) > 0) {
                engine.begin(0, 100_001 + i, 0).remove(Key.of("k" + i));
            }
        }
        while (engine.tidy(1_000)) {}
        assertThat(engine.heapBytes() + engine.freeBytes()).isLessThan(full / 5);
    }

    @Test
    void givesAFewFreeSlotsBackWhenTheWritesHaveEnded() {
        PageEngine engine = new PageEngine();
        for (int i = 0; i < 30_000; i++) {
            engine.begin(0, i + 1, 0).set(Key.of("k" + i), new byte[900]);
        }
        for (int i = 0; i < 30_000; i += 8) {
            engine.begin(0, 30_001 + i, 0).remove(Key.of("k" + i));
            assertThat(engine.tidy(1_000)).isFalse();
        }
        assertThat(engine.freeBytes()).isGreaterThan(engine.heapBytes() / 10);

        while (engine.tidy(1_000)) {}
        assertThat(engine.freeBytes()).isLessThan(engine.heapBytes() / 40);
    }

    /** The last pass beside the deletions has left most free slots behind. */
    @Test
    void givesBackWhatWasDeletedDuringACompaction() {
        PageEngine engine = new PageEngine();
        for (int i = 0; i < 30_000; i++) {
            engine.begin(0, 1, 0).set(Key.of("k" + i), new byte[900]);
        }
        for (int i = 0; i < 30_000; i += 3) {
            engine.begin(0, 2, 0).remove(Key.of("k" + i));
        }
        assertThat(engine.tidy(1_000)).isTrue();
        for (int i = 1; i < 30_000; i += 3) {
            engine.begin(0, 3, 0).remove(Key.of("k" + i));
        }

        while (engine.tidy(1_000)) {}
        assertThat(engine.freeBytes()).isLessThan(engine.heapBytes() / 8);
    }

    /** These keys have rows in the tree of deadlines, but do not count as expiring. A pass that missed these rows would repeat forever. */
    @Test
    void aCompactionMovesTheDeadlinesOfFieldsAndEnds() {
        PageEngine engine = new PageEngine();
        int keys = 20_000;
        String prefix = "k".repeat(400);
        for (int i = 0; i < keys; i++) {
            Rows hash = engine.begin(0, 1, 0).create(Key.of(prefix + i), Type.HASH);
            hash.put(new byte[1], new byte[1]);
            hash.setTimes(new FieldTimes(1_000 + i, 1_000 + i));
        }
        for (int i = 0; i < keys; i++) {
            if (i % 100 >= 20) {
                engine.begin(0, 2, 0).remove(Key.of(prefix + i));
            }
        }

        engine.tidy(0); // The shard rests from the next call on.
        for (int calls = 0; engine.tidy(50_000); calls++) {
            assertThat(calls).as("calls of tidy").isLessThan(100);
        }
        assertThat(engine.freeBytes()).isLessThan(engine.heapBytes() / 4);
    }

    /** Commands change the trees between the steps of the passes, and read the pages that have moved. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    @Tag("full")
    void aCompactionKeepsAllData(long seed) {
        PageEngine engine = new PageEngine();
        RandomCommands commands = new RandomCommands(engine, new Random(seed), 2_000);
        for (int i = 0; i < 8_000; i++) {
            commands.run();
        }
        commands.deleteMost();
        long free = engine.freeBytes();
        for (int i = 0; engine.tidy(20); i++) {
            if (i % 5 == 0) {
                commands.run();
            }
        }
        commands.assertEqual();
        assertThat(engine.freeBytes()).isLessThan(free * 4 / 5);
    }

    /** A freeze copies nothing. Later, a write copies the pages on its way only. */
    @Test
    void freezesInConstantSteps() {
        PageEngine engine = withMillionRows();
        long changes = engine.pageChanges();
        Engine.Frozen frozen = engine.freeze();
        assertThat(engine.pageChanges()).isEqualTo(changes);
        engine.begin(0, 3, 0).create(LARGE, Type.HASH).put(row(500_000), new byte[4]);
        assertThat(engine.pageChanges() - changes).isLessThan(25);
        frozen.close();
    }

    @Test
    @Tag("full")
    void aCommandThatHasChangedNothingEndsAfterTheLimitOfSteps() {
        PageEngine engine = withMillionRows();
        Rows.Cursor read = engine.read(0, 0).rows(LARGE, Type.HASH).at(0);
        assertThatThrownBy(() -> moveOver(read, 1_000_000)).isInstanceOf(TooManyStepsException.class);
        assertThatThrownBy(() -> engine.begin(0, 3, 0).step(100_001)).isInstanceOf(TooManyStepsException.class);

        Rows.Cursor before = engine.begin(0, 4, 0).create(LARGE, Type.HASH).at(0);
        assertThatThrownBy(() -> moveOver(before, 1_000_000)).isInstanceOf(TooManyStepsException.class);

        Tx tx = engine.begin(0, 5, 0);
        tx.set(Key.of("k"), new byte[0]);
        moveOver(tx.rows(LARGE, Type.HASH).at(0), 1_000_000);
        try (Engine.Frozen frozen = engine.freeze()) {
            moveOver(frozen.read(0).rows(LARGE, Type.HASH).at(0), 1_000_000);
        }
    }

    private static void moveOver(Rows.Cursor cursor, int rows) {
        for (int i = 0; i < rows; i++) {
            assertThat(cursor.next()).isTrue();
        }
    }

    @Test
    void reportsReadsThatAreAheadOfTheLog() {
        PageEngine engine = new PageEngine();
        Tx tx = engine.begin(0, 1, 100);
        tx.set(Key.of("k"), new byte[1]);
        tx.expireAt(Key.of("k"), 200);
        assertThat(engine.nextDeadlineMs()).isEqualTo(200);
        assertThat(engine.read(0, 199).contains(Key.of("k"))).isTrue();
        assertThat(engine.readAheadOfLog()).isFalse();
        assertThat(engine.read(0, 200).contains(Key.of("k"))).isFalse();
        assertThat(engine.readAheadOfLog()).isTrue();
        engine.begin(0, 2, 200);
        assertThat(engine.read(0, 300).contains(Key.of("k"))).isFalse();
        assertThat(engine.readAheadOfLog()).isFalse();
        assertThat(engine.size()).isEqualTo(1);
        assertThat(engine.removeExpired(0, 199, 10, Hash::removeExpired)).isZero();
        assertThat(engine.removeExpired(0, 200, 10, Hash::removeExpired)).isEqualTo(1);
        assertThat(engine.nextDeadlineMs()).isEqualTo(View.NO_DEADLINE);
        assertThat(engine.size()).isZero();
    }
}
