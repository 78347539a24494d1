package io.raftkv.transfer.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.apply.StopEntries;
import io.raftkv.kvserver.apply.WriteStops;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The key {@code b} belongs to shard 0, and {@code a} to shard 1. */
class ArchiveTest {
    private static final long HEAP_BYTES = 1L << 30;
    private static final Path GOLDEN = Path.of("src", "test", "resources", "golden", "archive-1.hex");

    @TempDir
    Path folder;

    private final ScriptedCluster cluster = new ScriptedCluster();
    private final MemoryStore store = new MemoryStore();
    private final List<String> gaps = new ArrayList<>();
    private final ArchiveCheck check = new ArchiveCheck(store, Assertions::fail);

    /** Returns an archiver that has made a round, and that has bases. */
    private Archiver start() throws IOException {
        Archiver archiver = new Archiver(cluster, store, cluster.nowMs, gaps::add);
        archiver.round();
        takeBases(archiver, Long.MAX_VALUE);
        return archiver;
    }

    private void takeBases(Archiver archiver, long ageMs) throws IOException {
        BaseRun run = archiver.dueBases(ageMs);
        if (run != null) {
            while (!run.isDone()) {
                run.step(cluster, store);
            }
            archiver.finish(run);
            archiver.round();
        }
    }

    private Map<String, String> at(long timeMs) throws IOException {
        return Rebuilt.at(store, timeMs, folder, HEAP_BYTES).values;
    }

    private List<String> names(String prefix) {
        return store.files.keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .toList();
    }

    /** Writes the archive of the golden file. Returns the time before its last write. */
    private long writeSample() throws IOException {
        cluster.write(1, "set a base");
        cluster.coordinator = "users";
        Archiver archiver = start();
        cluster.append(0, ScriptedCluster.encode("set b 1"), ScriptedCluster.encode("incr b"));
        archiver.round();
        long timeMs = cluster.write(1, "append a +log") - 1;
        archiver.round();
        return timeMs;
    }

    @Test
    void eachMillisecondHasItsState() throws IOException {
        long timeMs = writeSample();
        assertThat(at(timeMs)).isEqualTo(Map.of("a", "base", "b", "2"));
        assertThat(at(timeMs + 1)).isEqualTo(Map.of("a", "base+log", "b", "2"));
        Catalog.Span span = store.catalog().spans().get(0);
        assertThat(at(span.fromMs())).isEqualTo(Map.of("a", "base"));
        assertThat(LongStream.of(span.fromMs() - 1, span.toMs() + 1)).noneMatch(store.catalog()::covers);
    }

    /** Another zlib may compress differently, so this compares the unpacked bytes of the last round. */
    @Test
    void theGoldenArchiveIsRestoredAndStillWritten() throws IOException {
        long timeMs = writeSample();
        String written = bodyOfLastRound();
        store.files.clear();
        for (String line : Files.readAllLines(GOLDEN)) {
            store.files.put(line.split(" ", 2)[0], HexFormat.of().parseHex(line.split(" ", 2)[1]));
        }
        Rebuilt rebuilt = Rebuilt.at(store, timeMs + 1, folder, HEAP_BYTES);
        assertThat(rebuilt.values).isEqualTo(Map.of("a", "base+log", "b", "2"));
        assertThat(rebuilt.result.coordinator())
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("users");
        assertThat(written).isEqualTo(bodyOfLastRound());
    }

    private String bodyOfLastRound() throws IOException {
        return HexFormat.of()
                .formatHex(Envelope.read(store, store.catalog().newest().name(), InputStream::readAllBytes));
    }

    @Test
    void anyChangeOfANeededObjectIsRefusedBeforeTheFirstPiece() throws IOException {
        long timeMs = writeSample();
        SplittableRandom random = new SplittableRandom(1);
        for (String name : List.copyOf(store.files.keySet())) {
            byte[] sound = store.files.get(name);
            for (int i = 0; i < 12 && !name.startsWith("log-0000000001"); i++) {
                byte[] damaged = Arrays.copyOf(
                        sound, i == 0 ? sound.length + 1 : i < 4 ? random.nextInt(sound.length) : sound.length);
                if (damaged.length == sound.length) {
                    damaged[random.nextInt(sound.length)] ^= (byte) (1 << random.nextInt(8));
                }
                store.files.put(name, damaged);
                Rebuild.Listener none = piece -> Assertions.fail("a piece despite the damage of " + name);
                assertThatThrownBy(() -> new Rebuild(
                                        store, store.catalog(), timeMs, Files.createTempDirectory(folder, ""), none)
                                .run(HEAP_BYTES))
                        .hasMessage("memory/" + name + " is damaged: its checksum is wrong");
            }
            store.files.put(name, sound);
        }
    }

    @Test
    void aMissingObjectIsNamed() throws IOException {
        long timeMs = writeSample();
        String base = names("base").get(1);
        byte[] bytes = store.files.remove(base);
        assertThatThrownBy(() -> at(timeMs)).hasMessage("memory/" + base + " is missing");
        store.files.put(base, bytes);
        assertThat(store.catalog().missing()).isEmpty();
        store.files.remove(names("log").get(2));
        assertThat(store.catalog().covers(timeMs)).isFalse();
        assertThat(store.catalog().missing()).containsExactly("log-0000000003");
    }

    @ParameterizedTest
    @ValueSource(strings = {"log-0000000003", "base", "set", ""})
    void aRunningArchiverReplacesDeletedObjects(String deleted) throws IOException {
        Archiver archiver = start();
        cluster.write(0, "set b 1");
        archiver.round();
        store.delete(name -> name.startsWith(deleted));
        for (int i = 0; i <= 60; i++) {
            archiver.round();
            takeBases(archiver, Long.MAX_VALUE);
        }
        assertThat(gaps).singleElement().asString().contains("missing or damaged");
        assertThat(at(archiver.coveredMs())).isEqualTo(Map.of("b", "1"));
    }

    @Test
    void olderSnapshotsReplaceLostOnes() throws IOException {
        Archiver archiver = start();
        archiver.round();
        takeBases(archiver, 0);
        long timeMs = cluster.write(0, "set b 1");
        archiver.round();
        String base = names("base").get(3);
        store.files.get(base)[20] ^= 1;
        assertThat(Rebuilt.at(store, timeMs, folder, HEAP_BYTES).losses)
                .containsExactly("memory/" + base + " is damaged: its checksum is wrong");
        assertThat(at(timeMs)).isEqualTo(Map.of("b", "1"));
        store.files.remove(base);
        assertThat(store.catalog().faultsOfBases(store)).containsExactly("memory/" + base + " is missing");
        assertThat(at(timeMs)).isEqualTo(Map.of("b", "1"));
        store.files.remove(names("base").get(0));
        assertThatThrownBy(() -> at(timeMs)).hasMessageEndingWith(" is missing");
    }

    @Test
    void roundsPauseWhileNewSnapshotsWaitForTheSlowestClock() throws IOException {
        cluster.aheadMs[1] = 3_600_000;
        Archiver archiver = start();
        assertThat(archiver.pauseMs(10_000)).isEqualTo(10_000);
        cluster.nowMs += 3_599_000;
        archiver.round();
        assertThat(archiver.pauseMs(10_000)).isBetween(1L, 1_000L);
    }

    @Test
    void aRepeatedWriteOfASessionIsExecutedOnce() throws IOException {
        Bytes increment = ScriptedCluster.encode("incr b");
        Bytes once = SessionCommand.openingCommand(
                -7, 1, 1, increment.slice(SessionCommand.payloadAt(increment), increment.length()));
        cluster.append(0, once);
        Archiver archiver = start();
        long timeMs = cluster.append(0, once);
        archiver.round();
        assertThat(at(timeMs)).as("after a repetition").isEqualTo(Map.of("b", "1"));
    }

    @Test
    void aWriteThatAStopHasRefusedIsNotRestored() throws IOException {
        cluster.write(0, "set b 1");
        cluster.append(0, StopEntries.stop("in the snapshot", WriteStops.LASTING));
        Archiver archiver = start();
        long stoppedMs = cluster.write(0, "incr b");
        cluster.append(0, StopEntries.resume(""));
        cluster.write(0, "incr b");
        cluster.append(0, StopEntries.stop("in the log", 1_000));
        long pausedMs = cluster.write(0, "incr b");
        archiver.round();
        assertThat(at(stoppedMs)).isEqualTo(Map.of("b", "1"));
        assertThat(at(pausedMs)).isEqualTo(Map.of("b", "2"));
    }

    @Test
    void aMovingKeyIsRestoredOnceWhileItsSourceHasALaterClock() throws IOException {
        moveAKey(0);
    }

    @Test
    void aMovingKeyIsRestoredOnceWhileItsTargetHasALaterClock() throws IOException {
        moveAKey(1);
    }

    private void moveAKey(int shardAhead) throws IOException {
        cluster.aheadMs[shardAhead] = 70;
        cluster.write(0, "set b 1");
        Archiver archiver = start();
        archiver.round();
        cluster.nowMs += 200;
        cluster.append(0, SlotEntries.detach(1, new SlotRange(0, 4_000, 1, 1)));
        ShardReplay source = cluster.replica(0);
        Ownership.Batch batch = source.log().ownership().outgoing();
        cluster.append(
                1,
                SlotEntries.part(
                        batch,
                        SlotEntries.readPart(
                                source.engine(), source.log().ownership().nextPartOf(batch.id()), 1_000),
                        null));
        cluster.append(0, SlotEntries.drop(batch.id()));
        long writtenMs = cluster.write(1, "incr b");
        for (int i = 0; i < 3; i++) {
            archiver.round();
        }
        for (long timeMs = writtenMs - 110; timeMs < writtenMs + 80; timeMs += 10) {
            assertThat(at(timeMs).get("b")).isIn(timeMs < writtenMs ? List.of("1") : List.of("1", "2"));
        }
        assertThat(at(writtenMs + 70)).isEqualTo(Map.of("b", "2"));
    }

    @Test
    void aMarkFindsAReplayThatDiffers() throws IOException {
        Archiver archiver = start();
        ShardStateMachine leader = new ShardStateMachine(null, Ownership.first(0, 2));
        SessionMachine sessions = new SessionMachine(leader, AnswerCodec.INSTANCE);
        sessions.apply(new EntryInfo(1, 0, 0), ScriptedCluster.encode("set b 1"));
        long before = cluster.append(0, leader.mark());
        List<CommittedEntry> log = cluster.logs.get(0);
        sessions.apply(log.get(log.size() - 1).info(), leader.mark());
        cluster.append(0, leader.mark());
        archiver.round();
        assertThatThrownBy(() -> at(before)).hasMessageContaining("the replay of shard 0 is not what the cluster had");
    }

    @Test
    void deletedEntriesLeaveAGapUnlessOtherServersMayHaveThem() throws IOException {
        Archiver archiver = start();
        long before = cluster.write(0, "set b 1");
        archiver.round();
        long lost = cluster.write(0, "set b 2");
        cluster.firstIndex[0] = cluster.logs.get(0).size();
        cluster.downServers = 2;
        assertThatThrownBy(archiver::round).hasMessageContaining("could not read the log of shard 0");
        cluster.downServers = 1;
        archiver.round();
        assertThat(gaps).singleElement().asString().contains("servers of shard 0 have deleted entries");
        assertThat(archiver.covers()).isFalse();
        takeBases(archiver, Long.MAX_VALUE);
        long after = cluster.write(0, "incr b");
        archiver.round();
        assertThat(store.catalog().spans()).hasSize(2);
        assertThat(store.catalog().covers(lost)).isFalse();
        assertThat(store.catalog().missing()).isEmpty();
        assertThat(List.of(at(before), at(after))).containsExactly(Map.of("b", "1"), Map.of("b", "3"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void aManualRecoveryThatLosesArchivedEntriesLeavesAGap(int laterEntries) throws IOException {
        Archiver archiver = start();
        int kept = cluster.logs.get(0).size();
        long before = cluster.write(0, "set b lost");
        archiver.round();
        cluster.logs.get(0).subList(kept, cluster.logs.get(0).size()).clear();
        cluster.term++;
        IntStream.range(0, laterEntries).forEach(i -> cluster.append(0));
        archiver.round();
        assertThat(gaps)
                .as("the gaps after a recovery")
                .singleElement()
                .asString()
                .contains("manual recovery");
        takeBases(archiver, Long.MAX_VALUE);
        archiver.round();
        assertThat(at(store.catalog().lastCoveredMs())).isEmpty();
        assertThat(at(before)).isEqualTo(Map.of("b", "lost"));
    }

    @Test
    void aNewArchiverReplacesADamagedLastRound() throws IOException {
        writeSample();
        store.files.get(store.catalog().newest().name())[20] ^= 1;
        Archiver archiver = start();
        archiver.round();
        assertThat(gaps).singleElement().asString().contains("is damaged");
        assertThat(at(store.catalog().lastCoveredMs())).isEqualTo(Map.of("a", "base+log", "b", "2"));
    }

    /** Archivers share a folder, lose uploads, are replaced, and delete old objects. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void twoArchiversKeepEachRetainedTimeRight(long seed) throws IOException {
        long retainedMs = 3_000;
        SplittableRandom random = new SplittableRandom(seed);
        Archiver[] archivers = {start(), start()};
        store.fates = () -> MemoryStore.Fate.values()[Math.max(0, random.nextInt(12) - 9)];
        NavigableMap<Long, String> model = new TreeMap<>();
        for (int i = 1; i <= 100; i++) {
            model.put(cluster.write(0, "incr b"), Integer.toString(i));
            int one = random.nextInt(2);
            try {
                archivers[one] = random.nextInt(10) == 0 ? start() : archivers[one];
                archivers[one].round();
                takeBases(archivers[one], 1_500);
                check.step();
                check.expire(retainedMs);
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("has failed");
            }
        }
        Catalog catalog = store.catalog();
        assertThat(catalog.spans()).singleElement().satisfies(span -> assertThat(span.toMs() - span.fromMs())
                .isBetween(retainedMs, 3 * retainedMs));
        assertThat(gaps).isEmpty();
        for (int i = 0; i < 10; i++) {
            long timeMs = random.nextLong(catalog.spans().get(0).fromMs(), catalog.lastCoveredMs() + 1);
            assertThat(at(timeMs))
                    .isEqualTo(Map.of("b", model.floorEntry(timeMs).getValue()));
        }
    }

    @Test
    void theNewestBasesNeverExpire() throws IOException {
        Archiver archiver = start();
        String[] foreign = {
            "notes.txt", "log-0000000001-notes.txt", names("base").get(0) + ".bak"
        };
        Stream.of(foreign).forEach(name -> store.files.put(name, new byte[1]));
        long old = cluster.write(0, "set b 1");
        archiver.round();
        cluster.nowMs += 1_000_000;
        archiver.round();
        takeBases(archiver, 0);
        check.expire(1);
        assertThat(at(old)).as("while the new bases cover no time").isEqualTo(Map.of("b", "1"));
        archiver.round();
        assertThat(check.expire(1)).isTrue();
        assertThat(store.catalog().covers(old)).isFalse();
        assertThat(store.files).containsKeys(foreign);
        assertThat(names("base")).hasSize(3);
        assertThat(at(store.catalog().lastCoveredMs())).isEqualTo(Map.of("b", "1"));
    }

    @Test
    @Tag("full")
    void aShardThatOutgrowsTheHeapIsReplayedOnDisk() throws IOException {
        Archiver archiver = start();
        int keys = 60_000;
        String value = "v".repeat(60);
        for (int i = 0; i < keys; i += 100) {
            cluster.append(
                    0,
                    IntStream.range(i, i + 100)
                            .mapToObj(key -> ScriptedCluster.encode("set {b}" + key + " " + value))
                            .toArray(Bytes[]::new));
            if (i % 20_000 == 0) {
                archiver.round();
            }
        }
        long timeMs = cluster.write(1, "set a 1");
        archiver.round();
        assertThat(Rebuilt.at(store, timeMs, folder, 4 << 20).values)
                .hasSize(keys + 1)
                .containsEntry("{b}59999", value);
        try (Stream<Path> files = Files.walk(folder)) {
            assertThat(files).anyMatch(file -> file.endsWith("shards"));
        }
    }
}
