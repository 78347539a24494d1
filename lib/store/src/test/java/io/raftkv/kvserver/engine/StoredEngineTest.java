package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(180)
class StoredEngineTest {
    private static final byte[] COUNT = "count".getBytes(StandardCharsets.UTF_8);

    private final ExecutorService background = Executors.newSingleThreadExecutor();

    @AfterEach
    void stop() {
        background.shutdownNow();
    }

    /** The model of each checkpoint that a crash may bring back, by the number of its first command. */
    private final TreeMap<Long, RandomCommands> saved = new TreeMap<>();

    private long restored;

    private StoredEngine open(PageStore store, long cacheBytes) throws IOException {
        restored = 0;
        return new StoredEngine(
                store,
                new CacheMemory(cacheBytes),
                background,
                in -> restored = Long.parseLong(new String(in.readAllBytes(), StandardCharsets.UTF_8)));
    }

    private CompletableFuture<Void> save(StoredEngine engine, RandomCommands commands) {
        long number = commands.index;
        engine.putRecord(COUNT, StandardCharsets.UTF_8.encode(Long.toString(number)));
        saved.put(number, commands.continueWith(engine.engine(), new Random(number)));
        return engine.checkpoint(out -> out.write(Long.toString(number).getBytes(StandardCharsets.UTF_8)));
    }

    /** The cache has room for few pages. After each crash, the state is that of a checkpoint, and not older than the last complete one. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    @Tag("full")
    void aCrashLeavesTheStateOfACheckpoint(long seed) throws Exception {
        Random random = new Random(seed);
        CrashingStore store = new CrashingStore();
        StoredEngine engine = open(store, 50_000);
        RandomCommands commands = new RandomCommands(engine.engine(), random, seed % 2 == 0 ? 20 : 300);
        for (int crashes = 0; crashes < 12; crashes++) {
            long complete = restored;
            CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
            long lastNumber = restored;
            for (int left = random.nextInt(800); left > 0; left--) {
                commands.run();
                if (random.nextInt(100) == 0 && last.isDone()) {
                    complete = lastNumber;
                    lastNumber = commands.index;
                    last = save(engine, commands);
                }
                if (random.nextInt(300) == 0) {
                    commands.assertEqual();
                }
            }
            if (random.nextBoolean()) {
                last.get();
                complete = lastNumber;
            }
            engine.engine().end();
            CrashingStore next = store.crash(random);
            engine.close();
            store = next;
            engine = open(store, 50_000);
            assertThat(restored).isGreaterThanOrEqualTo(complete);
            RandomCommands before = saved.get(restored);
            commands = before == null
                    ? new RandomCommands(engine.engine(), random, 300)
                    : before.continueWith(engine.engine(), random);
            commands.assertEqual();
            assertThat(records(engine)).isEqualTo(restored == 0 ? Map.of() : Map.of("count", "" + restored));
        }
        for (int i = 0; i < RandomCommands.DATABASES; i++) {
            engine.engine().begin(i, commands.index + 1, commands.timeMs).clear();
        }
        engine.putRecord(COUNT, ByteBuffer.allocate(0));
        while (engine.engine().tidy(1_000)) {}
        for (int i = 0; i < 3; i++) {
            engine.checkpoint(out -> {}).get();
            engine.engine().begin(0, commands.index + 2, commands.timeMs);
            engine.engine().tidy(1_000_000);
        }
        assertThat(store.size()).as("pages that nothing needs").isZero();
        engine.close();
    }

    private static Map<String, String> records(StoredEngine engine) {
        Map<String, String> records = new TreeMap<>();
        engine.forEachRecord((key, value) ->
                records.put(new String(key, StandardCharsets.UTF_8), new String(value, StandardCharsets.UTF_8)));
        return records;
    }

    /** Frozen states are read while pages are evicted, written and deleted. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    @Tag("full")
    void frozenStatesNeverChange(long seed) throws Exception {
        StoredEngine engine = open(new CrashingStore(), 50_000);
        Random random = new Random(seed);
        RandomCommands commands = new RandomCommands(engine.engine(), random, 300);
        ExecutorService reader = Executors.newSingleThreadExecutor();
        try {
            for (int round = 0; round < 30; round++) {
                Engine.Frozen frozen = engine.engine().freeze();
                ModelDatabase[] model = commands.copyOfModel();
                long timeMs = commands.timeMs;
                List<CompletableFuture<Void>> reads = new ArrayList<>();
                for (int i = 0; i < model.length; i++) {
                    int database = i;
                    reads.add(CompletableFuture.runAsync(
                            () -> RandomCommands.assertEqual(frozen.read(database), model[database], timeMs), reader));
                }
                for (int i = 0; i < 100; i++) {
                    commands.run();
                    if (i % 30 == 0) {
                        save(engine, commands);
                    }
                }
                for (CompletableFuture<Void> read : reads) {
                    read.get();
                }
                frozen.close();
            }
            commands.assertEqual();
        } finally {
            reader.shutdownNow();
            engine.close();
        }
    }

    @Test
    void movesBetweenMemoryAndDisk() throws Exception {
        PageEngine memory = new PageEngine();
        RandomCommands commands = new RandomCommands(memory, new Random(1), 500);
        for (int i = 0; i < 5_000; i++) {
            commands.run();
        }
        StoredEngine disk = open(new CrashingStore(), 50_000);
        disk.clear();
        disk.engine().load(new ByteArrayInputStream(snapshot(memory)), Integer.MAX_VALUE);
        commands.continueWith(disk.engine(), new Random(2)).assertEqual();
        PageEngine back = PageEngine.read(new ByteArrayInputStream(snapshot(disk.engine())), Integer.MAX_VALUE);
        commands.continueWith(back, new Random(2)).assertEqual();
        assertThat(snapshot(back)).isEqualTo(snapshot(memory));
        disk.close();
    }

    private static byte[] snapshot(PageEngine engine) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (Engine.Frozen frozen = engine.freeze()) {
            frozen.writeTo(bytes);
        }
        return bytes.toByteArray();
    }

    /** Nothing is written after a failure, so the state on disk stays that of the last complete checkpoint. */
    @Test
    void aFailedDiskEndsTheEngineAndKeepsTheLastCheckpoint() throws Exception {
        CrashingStore store = new CrashingStore();
        StoredEngine engine = open(store, 50_000);
        RandomCommands commands = new RandomCommands(engine.engine(), new Random(1), 2_000);
        for (int i = 0; i < 500; i++) {
            commands.run();
        }
        save(engine, commands).get();
        long complete = commands.index;
        store.failAfter(100);
        assertThatThrownBy(() -> {
                    while (true) {
                        commands.run();
                    }
                })
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("the cable was pulled");
        StoredEngine failed = engine;
        assertThatThrownBy(() -> failed.checkpoint(out -> {})).isInstanceOf(IllegalStateException.class);
        engine.close();
        engine = open(store.crash(new Random(1)), 50_000);
        assertThat(restored).isEqualTo(complete);
        saved.get(restored).continueWith(engine.engine(), new Random(1)).assertEqual();
        engine.close();
    }

    /** The log refuses most writes before the disk is full. The others wait here. */
    @Test
    void changesWaitInMemoryUntilAFullDiskHasRoom() throws Exception {
        CrashingStore store = new CrashingStore();
        StoredEngine engine = open(store, 10_000_000);
        RandomCommands commands = new RandomCommands(engine.engine(), new Random(1), 300);
        store.setFull(true);
        CompletableFuture<Void> saved = save(engine, commands);
        for (int i = 0; i < 500; i++) {
            commands.run();
        }
        commands.assertEqual();
        assertThat(saved).isNotDone();
        store.setFull(false);
        saved.get();
        save(engine, commands).get();

        store.setFull(true);
        commands.run();
        CompletableFuture<Void> last = save(engine, commands);
        engine.willClose(); // Because the replica closes. An IOException as the cause would stop the server.
        assertThatThrownBy(last::get)
                .hasRootCauseInstanceOf(IllegalStateException.class)
                .hasMessageContaining("the disk is full");
        engine.close();
    }

    /** A backup can hold millions of pages that are no longer in use. After a crash, nothing holds them. */
    @Test
    void aCheckpointWritesOnlyWhatHasChanged() throws Exception {
        CrashingStore store = new CrashingStore();
        StoredEngine engine = open(store, 1_000_000);
        int keys = 20_000;
        setAll(engine, keys, 1);
        engine.checkpoint(out -> out.write('1')).get();
        Engine.Frozen backup = engine.engine().freeze();
        for (int round = 2; round <= 4; round++) {
            setAll(engine, keys, round);
            engine.checkpoint(out -> out.write('1')).get();
        }
        setAll(engine, 1, 5);
        long before = store.writtenBytes();
        engine.checkpoint(out -> out.write('1')).get();
        assertThat(store.writtenBytes() - before).isLessThan(60_000);
        assertThat(backup.read(0).get(Key.of("key 7"))).isEqualTo(new byte[1_501]);
        assertThat(store.size()).isGreaterThan(2 * keys);

        CrashingStore crashed = store.crash(new Random(1));
        engine.close();
        engine = open(crashed, 1_000_000);
        setAll(engine, 5_000, 6); // Deletes the first pages, and crashes before the first checkpoint.
        engine.close();
        engine = open(crashed, 1_000_000);
        setAll(engine, 1, 6);
        engine.checkpoint(out -> out.write('1')).get();
        assertThat(crashed.size()).isBetween(keys, keys * 11 / 10);
        assertThat(engine.engine().read(0, 1).get(Key.of("key 7"))).isEqualTo(new byte[1_504]);
        engine.close();
    }

    private static void setAll(StoredEngine engine, int keys, int round) {
        for (int i = 0; i < keys; i++) {
            engine.engine().begin(0, (long) round * keys + i, 1).set(Key.of("key " + i), new byte[1_500 + round]);
        }
    }

    /** A server that ends too late would be killed. */
    @Test
    void aSlowDiskDoesNotDelayTheEnd() throws Exception {
        AtomicLong seconds = new AtomicLong();
        CrashingStore store = new CrashingStore();
        StoredEngine engine = new StoredEngine(
                store,
                new CacheMemory(10_000_000, () -> TimeUnit.SECONDS.toNanos(seconds.incrementAndGet())),
                background,
                in -> {});
        RandomCommands commands = new RandomCommands(engine.engine(), new Random(1), 300);
        for (int i = 0; i < 500; i++) {
            commands.run();
        }
        save(engine, commands).get();
        long complete = commands.index;
        for (int i = 0; i < 500; i++) {
            commands.run();
        }
        Engine.Frozen frozen = engine.engine().freeze();
        engine.willClose();
        long start = seconds.get();
        StoredEngine closing = engine; // An earlier batch may fail before the checkpoint begins.
        assertThatThrownBy(() -> save(closing, commands).get()).hasMessageContaining("the disk is too slow");
        // For example a snapshot for another server.
        assertThatThrownBy(() -> frozen.writeTo(OutputStream.nullOutputStream()))
                .hasMessageContaining("the disk is too slow");
        engine.close();
        assertThat(seconds.get() - start).isLessThan(20);

        engine = open(store, 50_000);
        assertThat(restored).isEqualTo(complete);
        saved.get(restored).continueWith(engine.engine(), new Random(1)).assertEqual();
        engine.close();
    }

    /** A thread that reads a frozen state can find the damage first. */
    @Test
    void aMissingPageEndsTheEngineAndTheNextStartHasNoData() throws Exception {
        CrashingStore store = new CrashingStore();
        StoredEngine engine = open(store, 50_000);
        RandomCommands commands = new RandomCommands(engine.engine(), new Random(1), 2_000);
        for (int i = 0; i < 500; i++) {
            commands.run();
        }
        save(engine, commands).get();
        engine.close();
        StoredEngine again = open(store, 50_000);
        store.delete(store.firstPage());
        store.write();
        try (Engine.Frozen frozen = again.engine().freeze()) {
            assertThatThrownBy(() -> frozen.writeTo(OutputStream.nullOutputStream()))
                    .isInstanceOf(DamagedPageException.class);
        }
        assertThat(store.isSetAside()).isTrue();
        assertThatThrownBy(() -> again.engine().begin(0, commands.index + 1, commands.timeMs))
                .isInstanceOf(DamagedPageException.class);

        again.clear(); // For the snapshot of a leader, which replaces the damaged pages.
        assertThat(again.hasFailed()).isFalse();
        again.close();
    }

    @Test
    void aReaderOfAReplacedStateFindsNoDamage() throws Exception {
        CrashingStore store = new CrashingStore();
        StoredEngine engine = open(store, 50_000);
        RandomCommands commands = new RandomCommands(engine.engine(), new Random(1), 2_000);
        for (int i = 0; i < 500; i++) {
            commands.run();
        }
        save(engine, commands).get();
        try (Engine.Frozen frozen = engine.engine().freeze()) {
            engine.clear();
            assertThatThrownBy(() -> frozen.writeTo(OutputStream.nullOutputStream()))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("closed");
        }
        assertThat(store.isSetAside()).isFalse();
        engine.close();
    }

    /** Each member is in another page, and all pages together are larger than the memory. */
    @Test
    @Tag("full")
    void oneCommandMayChangeMorePagesThanTheMemoryCanHold() throws Exception {
        CacheMemory memory = new CacheMemory(1_000_000);
        StoredEngine engine = new StoredEngine(new CrashingStore(), memory, background, in -> {});
        Key key = Key.of("set");
        int members = 60_000;
        Rows rows = engine.engine().begin(0, 1, 1).create(key, Type.SET);
        long most = 0;
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < members; i++) {
                rows.put(member(i * 7_919 % members, round), new byte[0]);
                most = Math.max(most, memory.usedBytes());
            }
        }
        assertThat(most).isLessThan(2_000_000);
        Rows all = engine.engine().read(0, 1).rows(key, Type.SET);
        assertThat(all.size()).isEqualTo(2 * members);
        for (int i = 0; i < members; i += 100) {
            assertThat(all.contains(member(i, 1))).isTrue();
        }
        engine.close();
    }

    /** Otherwise MGET of many keys would stop the other clients of the shard for seconds. */
    @Test
    void aReadOfManyPagesLeavesTheLoop() throws Exception {
        CacheMemory memory = new CacheMemory(500_000);
        StoredEngine engine = new StoredEngine(new CrashingStore(), memory, background, in -> {});
        int keys = 3_000;
        setAll(engine, keys, 1);
        engine.checkpoint(out -> {}).get();
        engine.tidy(1); // Evicts most pages.
        long misses = memory.misses();
        engine.engine().limitDiskReads(true);
        assertThatThrownBy(() -> readAll(engine.engine().read(0, 1), keys)).isInstanceOf(TooManyStepsException.class);
        assertThat(memory.misses() - misses).isBetween(100L, 1_000L);
        engine.engine().limitDiskReads(false);
        readAll(engine.engine().read(0, 1), keys);
        Engine.Frozen frozen = engine.engine().freeze();
        readAll(frozen.read(0), keys);
        frozen.close();
        engine.close();
    }

    @Test
    void aStringOfOnePieceIsReplacedWithoutReadingIt() throws Exception {
        CacheMemory memory = new CacheMemory(500_000);
        StoredEngine engine = new StoredEngine(new CrashingStore(), memory, background, in -> {});
        int keys = 3_000;
        setAll(engine, keys, 1);
        engine.checkpoint(out -> {}).get();
        engine.tidy(1); // Evicts most pages.
        long misses = memory.misses();
        setAll(engine, keys, 2);
        engine.tidy(keys);
        assertThat(memory.misses() - misses).as("only pages of keys").isLessThan(keys / 2);
        engine.close();
    }

    private static void readAll(View view, int keys) {
        for (int i = 0; i < keys; i++) {
            assertThat(view.get(Key.of("key " + i))).hasSize(1_501);
        }
    }

    /** After FLUSHALL, most pages have to be read from the disk before they are freed. */
    @Test
    void freesSpaceInShortSteps() throws Exception {
        AtomicLong millis = new AtomicLong();
        CrashingStore store = new CrashingStore();
        CacheMemory memory = new CacheMemory(20_000, () -> TimeUnit.MILLISECONDS.toNanos(millis.addAndGet(10)));
        StoredEngine engine = new StoredEngine(store, memory, background, in -> {});
        setAll(engine, 2_000, 1);
        engine.checkpoint(out -> {}).get();
        engine.engine().begin(0, 10_000, 1).clear();
        int calls = 0;
        for (long misses = memory.misses(); engine.tidy(1_000_000); misses = memory.misses(), calls++) {
            assertThat(memory.misses() - misses).isLessThan(200);
        }
        assertThat(calls).isGreaterThan(5);
        engine.close();
    }

    /** A backup reads all pages, and some have rows of many megabytes. */
    @Test
    void aReaderKeepsOneLargePage() throws Exception {
        CrashingStore store = new CrashingStore();
        for (int i = 0; i < 300; i++) {
            store.put(i, new byte[i % 2 == 0 ? 2_000 : 100_000], i % 2 == 0 ? 2_000 : 100_000);
        }
        store.write();
        PageReader reader = new PageReader(new PageWriter(store, background, () -> 0));
        for (int i = 0; i < 600; i++) {
            assertThat(reader.array(Slabs.placeOf(i % 300))).hasSize(i % 2 == 0 ? 2_000 : 100_000);
        }
        assertThat(reader.usedBytes()).isLessThan(1_000_000);
    }

    /** Each engine has few changes. Without a common limit, all of them together could fill the heap. */
    @Test
    void manyEnginesShareTheMemory() throws Exception {
        CacheMemory memory = new CacheMemory(2_000_000);
        List<StoredEngine> engines = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            engines.add(new StoredEngine(new CrashingStore(), memory, background, in -> {}));
        }
        for (int round = 1; round <= 200; round++) {
            for (StoredEngine engine : engines) {
                engine.engine().begin(0, round, 1).set(Key.of("key " + round), new byte[1_500]);
            }
            assertThat(memory.usedBytes()).isLessThan(4_000_000);
        }
        engines.forEach(StoredEngine::close);
    }

    private static byte[] member(int number, int round) {
        return String.format("member %06d of round %d with a long name", number, round)
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Otherwise one busy shard would stop the others. */
    @Test
    void enginesWriteInTurn() throws Exception {
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        CacheMemory memory = new CacheMemory(1_000_000);
        StoredEngine busy = new StoredEngine(new CrashingStore(), memory, tasks::add, in -> {});
        StoredEngine other = new StoredEngine(new CrashingStore(), memory, tasks::add, in -> {});
        CompletableFuture<Void> first = busy.checkpoint(out -> {});
        CompletableFuture<Void> second = busy.checkpoint(out -> {});
        CompletableFuture<Void> ofOther = other.checkpoint(out -> {});
        tasks.remove().run();
        tasks.remove().run();
        assertThat(first).isDone();
        assertThat(ofOther).isDone();
        assertThat(second).isNotDone();
        tasks.remove().run();
        assertThat(second).isDone();
        busy.close();
        other.close();
    }
}
