package io.raftkv.transfer.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Damages archives of a counter. {@code -Dretain.seeds} sets the number of runs that are stopped at random operations. */
class ArchiveCheckTest {
    @TempDir
    Path folder;

    private final ScriptedCluster cluster = new ScriptedCluster();
    private final MemoryStore store = new MemoryStore();
    private final List<String> faults = new ArrayList<>();
    private final List<String> gaps = new ArrayList<>();
    /** The value of the counter from each time on. */
    private final NavigableMap<Long, Integer> counter = new TreeMap<>();

    private ArchiveCheck check = new ArchiveCheck(store, faults::add);
    private Archiver archiver;

    enum Damage {
        MISSING,
        EMPTIED,
        CUT,
        CHANGED
    }

    private void damage(String name, Damage damage) {
        byte[] bytes = store.files.remove(name).clone();
        if (damage == Damage.CHANGED) {
            bytes[bytes.length / 2] ^= 1;
            store.files.put(name, bytes);
        } else if (damage != Damage.MISSING) {
            store.files.put(name, Arrays.copyOf(bytes, damage == Damage.CUT ? bytes.length - 1 : 0));
        }
    }

    /** Makes a write, a round, and the bases that are due. */
    private void advance(long ageOfBasesMs) throws IOException {
        counter.put(cluster.write(0, "incr b"), counter.size() + 1);
        archiver = archiver == null ? new Archiver(cluster, store, cluster.nowMs, gaps::add) : archiver;
        archiver.distrust(check.damaged());
        archiver.round();
        BaseRun run = archiver.dueBases(ageOfBasesMs);
        if (run != null) {
            while (!run.isDone()) {
                run.step(cluster, store);
            }
            archiver.finish(run);
            archiver.round();
        }
    }

    /** Adds sets of bases, each with two further rounds. */
    private void archive(int sets) throws IOException {
        for (int i = 0; i < 3 * sets; i++) {
            advance(i % 3 == 0 ? 0 : Long.MAX_VALUE);
        }
    }

    private List<String> names(String prefix) {
        return store.files.keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .toList();
    }

    private String last(String prefix) {
        return names(prefix).get(names(prefix).size() - 1);
    }

    private void assertRestores(long timeMs) throws IOException {
        assertThat(Rebuilt.at(store, timeMs, folder, 1L << 30).values)
                .isEqualTo(Map.of("b", counter.floorEntry(timeMs).getValue().toString()));
    }

    private Catalog verify() throws IOException {
        faults.clear();
        ArchiveCheck whole = new ArchiveCheck(store, faults::add);
        whole.readAll((part, bytes) -> {});
        return whole.sound();
    }

    @ParameterizedTest
    @EnumSource
    void exactlyTheTimesThatACheckNamesCanBeRestored(Damage damage) throws IOException {
        archive(2);
        List<Long> times = List.copyOf(counter.keySet()).subList(1, counter.size());
        assertThat(times).allMatch(verify()::covers);
        assertThat(faults).isEmpty();
        for (String name : names("")) {
            // Nothing refers to these.
            boolean mayVanish = name.startsWith("set") || name.equals(last("log")) || name.startsWith("log-0000000001");
            byte[] bytes = store.files.get(name);
            damage(name, damage);
            Catalog sound = verify();
            if (damage != Damage.MISSING) {
                assertThat(faults).containsExactly("memory/" + name + " is damaged: its checksum is wrong");
            } else if (!mayVanish) {
                assertThat(faults)
                        .anyMatch(fault -> fault.contains(name.substring(0, 15)) && fault.endsWith("missing"));
            }
            for (long timeMs : times) {
                if (sound.covers(timeMs)) {
                    assertRestores(timeMs);
                } else {
                    assertThatThrownBy(() -> assertRestores(timeMs))
                            .hasMessageFindingMatch("damaged|missing|not cover");
                }
            }
            store.files.put(name, bytes);
        }
    }

    @Test
    void snapshotsShowTheLossOfTheRoundsBeforeThem() throws IOException {
        archive(1);
        BaseRun run = archiver.dueBases(0);
        run.step(cluster, store);
        verify();
        assertThat(faults).isEmpty();

        String lost = last("log");
        damage(lost, Damage.MISSING);
        verify();
        assertThat(faults).containsExactly("memory/" + lost.substring(0, 15) + "* is missing");
    }

    @ParameterizedTest
    @CsvSource({"log-0000000003, 1, 1", "base, 1, 1", "set, 1, 1", "base, 2, 0", "set, 2, 0"})
    void theArchiverMakesThePresentRestorableAgain(String prefix, int sets, int expectedGaps) throws IOException {
        archive(sets);
        check.step();
        String name = last(prefix);
        damage(name, Damage.CHANGED);
        check.step();
        for (int i = 0; i < 2; i++) {
            advance(350);
            assertThat(names("set")).hasSize(sets + 1);
            check.step();
        }
        assertThat(faults).containsExactly("memory/" + name + " is damaged: its checksum is wrong");
        assertThat(gaps).hasSize(expectedGaps);
        assertRestores(counter.lastKey());
        assertThat(Rebuilt.at(store, counter.lastKey(), folder, 1L << 30).losses)
                .as("with new bases")
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"log-0000000003", "base-0000000002-1", "set", "''"})
    void aDeletionIsReportedOnce(String prefix) throws IOException {
        archive(1);
        check.step();
        store.delete(name -> name.startsWith(prefix));
        check.step();
        check.step();
        assertThat(faults)
                .singleElement()
                .asString()
                .startsWith("memory/" + prefix)
                .endsWith(" is missing");
    }

    @Test
    void aStepReadsTheNewObjectsAndALimitedPartOfTheOthers() throws IOException {
        archive(1);
        for (int i = 0; i < 300; i++) {
            archiver.round();
        }
        archive(1);
        List<String> read = new ArrayList<>();
        store.guard = (operation, name) -> read.add(name);
        String emptied = names("log").get(299);
        damage(emptied, Damage.EMPTIED);
        check.step();
        assertThat(read).contains(last("base"), last("log"), emptied).hasSizeBetween(128, 140);
        String cut = names("log").get(298);
        damage(cut, Damage.CUT);
        check.step();
        assertThat(check.damaged()).containsExactlyInAnyOrder(emptied, cut);
        check.step();
        assertThat(read).containsAll(names("")).hasSizeLessThan(3 * 140);
    }

    @Test
    void anOutageIsNoDamageButAnUnreadableObjectIs() throws IOException {
        archive(1);
        String base = last("base");
        boolean[] isDown = {false};
        store.guard = (operation, name) -> {
            isDown[0] |= name.equals(base);
            if (isDown[0]) {
                throw new IOException("down");
            }
        };
        assertThatThrownBy(check::step).hasMessage("down");
        assertThat(faults).isEmpty();
        store.guard = (operation, name) -> {
            if (name.equals(base)) {
                throw new IOException("bad block");
            }
        };
        check.step();
        assertThat(faults).containsExactly("memory/" + base + " cannot be read: bad block");
        store.guard = (operation, name) -> {};
        check.step();
        assertThat(check.damaged()).isEmpty();
    }

    @Test
    void objectsThatExpireDuringACheckAreNotMissed() throws IOException {
        archive(3);
        store.guard = (operation, name) -> {
            if (operation.equals("open")) {
                store.guard = (later, other) -> {};
                assertThat(check.expire(1)).isTrue();
            }
        };
        assertThat(verify().covers(counter.lastKey())).isTrue();
        assertThat(faults).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void olderSnapshotsStayWhileTheNewerOnesAreDamaged(Damage damage) throws IOException {
        archive(3);
        check.step();
        damage(last("base"), damage);
        assertThat(check.expire(1)).isTrue();
        assertThat(names("set")).hasSize(2);
        assertRestores(counter.lastKey());
        archive(1);
        assertThat(check.expire(1)).isTrue();
        assertThat(names("set")).hasSize(1);
    }

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("retain.seeds", 4));
    }

    /** In odd runs, new objects are damaged too. */
    @ParameterizedTest
    @MethodSource("seeds")
    void aWholeCopyRemainsWhereverTheArchiverIsStopped(long seed) throws IOException {
        long retainedMs = 500;
        SplittableRandom random = new SplittableRandom(seed);
        archive(1);
        long firstMs = store.catalog().spans().get(0).fromMs();
        int deletions = 0;
        for (int run = 0; run < 40; run++) {
            int[] left = {random.nextInt(80)};
            store.guard = (operation, name) -> {
                if (left[0]-- <= 0) {
                    throw new IOException("stopped");
                }
            };
            archiver = null;
            check = new ArchiveCheck(store, faults::add);
            try {
                while (true) {
                    List<String> before = names("");
                    advance(300);
                    List<String> added = names("").stream()
                            .filter(name -> !before.contains(name))
                            .toList();
                    if (seed % 2 == 1 && random.nextInt(3) == 0) {
                        damage(added.get(random.nextInt(added.size())), Damage.values()[random.nextInt(4)]);
                    }
                    deletions += check.expire(retainedMs) ? 1 : 0;
                }
            } catch (IOException e) {
                assertThat(e).hasMessageEndingWith("stopped");
            }
            store.guard = (operation, name) -> {};
            Catalog sound = verify();
            assertThat(sound.spans()).isNotEmpty();
            assertRestores(sound.lastCoveredMs());
            if (seed % 2 == 0) {
                assertThat(faults).isEmpty();
                assertThat(sound.lastCoveredMs()).isEqualTo(store.catalog().newestMs() - 1);
                assertRestores(Math.max(firstMs, sound.lastCoveredMs() - retainedMs));
            }
        }
        assertThat(deletions).isPositive();
    }
}
