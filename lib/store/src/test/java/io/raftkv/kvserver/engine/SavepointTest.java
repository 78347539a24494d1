package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps and undoes random commands, also in the middle of one, while frozen states are open. */
class SavepointTest {
    private static final int ROUNDS = 120;

    /** Runs some commands under a savepoint. Returns the model of the state afterwards. */
    static RandomCommands round(RandomCommands commands) {
        Engine engine = commands.engine;
        Random random = commands.random;
        RandomCommands before = commands.continueWith(engine, random);
        Meter meter = new Meter(Long.MAX_VALUE, bytes -> {});
        meter.begin(random.nextInt(3) == 0 ? random.nextInt(2_000) : Long.MAX_VALUE, Long.MAX_VALUE);
        engine.measure(meter);
        Engine.Savepoint savepoint = engine.save();
        boolean keeps = random.nextBoolean();
        try {
            for (int left = random.nextInt(60); left > 0; left--) {
                commands.run();
            }
        } catch (LimitException e) {
            keeps = false;
        }
        if (keeps) {
            savepoint.keep();
        } else {
            savepoint.undo();
            before.timeMs = commands.timeMs;
        }
        engine.measure(null);
        return keeps ? commands : before;
    }

    static void clear(Engine engine, RandomCommands commands) {
        for (int i = 0; i < RandomCommands.DATABASES; i++) {
            engine.begin(i, commands.index + 1, commands.timeMs).clear();
        }
        while (engine.tidy(1_000)) {}
    }

    private static byte[] bytesOf(Engine.Frozen frozen) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        frozen.writeTo(out);
        return out.toByteArray();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void inTheHeapNothingIsLostOrLeft(long seed) throws IOException {
        PageEngine engine = new PageEngine();
        RandomCommands commands = new RandomCommands(engine, new Random(seed), seed % 2 == 0 ? 20 : 300);
        for (int i = 0; i < ROUNDS / 10; i++) {
            byte[] before;
            try (Engine.Frozen same = engine.freeze()) {
                before = bytesOf(same);
            }
            Engine.Frozen frozen = engine.freeze();
            for (int j = 0; j < 10; j++) {
                commands = round(commands);
                if (j == 5) {
                    assertThat(bytesOf(frozen)).isEqualTo(before);
                    frozen.close();
                }
            }
            commands.assertEqual();
        }
        clear(engine, commands);
        assertThat(engine.heapBytes()).isZero();
    }

    /** Otherwise one replica would keep a write that another one undoes. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void aReplicaThatHasLoadedASnapshotCountsTheSame(long seed) throws IOException {
        RandomCommands commands = new RandomCommands(new PageEngine(), new Random(seed), 20);
        for (int round = 0; round < 10; round++) {
            commands.deleteMost();
            PageEngine loaded;
            try (Engine.Frozen frozen = commands.engine.freeze()) {
                loaded = PageEngine.read(new ByteArrayInputStream(bytesOf(frozen)), 0);
            }
            RandomCommands other = commands.continueWith(loaded, new Random(round));
            commands = commands.continueWith(commands.engine, new Random(round));
            assertThat(counts(other)).isEqualTo(counts(commands));
        }
    }

    private static List<List<Long>> counts(RandomCommands commands) {
        Meter meter = new Meter(Long.MAX_VALUE, bytes -> {});
        meter.begin(Long.MAX_VALUE, Long.MAX_VALUE);
        commands.engine.measure(meter);
        Engine.Savepoint savepoint = commands.engine.save();
        List<List<Long>> counts = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            commands.run();
            counts.add(List.of(meter.steps(), meter.bytes(), meter.grown()));
        }
        savepoint.keep();
        commands.engine.measure(null);
        return counts;
    }

    /** A start deletes the pages that the checkpoint names as released. An undone release must not be among them. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void onDiskACheckpointHasExactlyWhatWasKept(long seed) throws Exception {
        Random random = new Random(seed);
        CrashingStore store = new CrashingStore();
        StoredEngine stored = open(store);
        RandomCommands commands = new RandomCommands(stored.engine(), random, seed % 2 == 0 ? 20 : 300);
        for (int i = 0; i < ROUNDS / 20; i++) {
            for (int j = 0; j < 20; j++) {
                commands = round(commands);
            }
            stored.checkpoint(out -> {}).get();
            store = store.crash(random);
            stored.close();
            stored = open(store);
            commands = commands.continueWith(stored.engine(), random);
            commands.assertEqual();
        }
        for (int i = 0; i < 4; i++) {
            clear(stored.engine(), commands);
            stored.checkpoint(out -> {}).get();
        }
        assertThat(store.size()).as("pages that nothing needs").isZero();
        stored.close();
    }

    private static StoredEngine open(PageStore store) throws IOException {
        return new StoredEngine(store, new CacheMemory(50_000), Runnable::run, in -> {});
    }
}
