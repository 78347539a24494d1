package io.raftkv.raft.log;

import static io.raftkv.raft.log.LogFixture.append;
import static io.raftkv.raft.log.LogFixture.entries;
import static io.raftkv.raft.log.LogFixture.entry;
import static io.raftkv.raft.log.LogFixture.start;
import static io.raftkv.raft.log.LogFixture.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogReaderTest {
    private final SimDisk disk = new SimDisk(1);
    private final LogFixture fixture = new LogFixture(disk, new RaftOptions());

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void readsAnyPartOfRecordsThatAreLargerThanItsBuffer(int seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        List<Entry> written = new ArrayList<>();
        fixture.open();
        for (int record = 1; record <= 3; record++) {
            int before = written.size();
            for (int left = random.nextInt(1, 10_000); left > 0; left--) {
                int length = random.nextInt(random.nextInt(3_000) == 0 ? 700_000 : 50);
                written.add(entry(written.size() + 1, record, "x".repeat(length)));
            }
            fixture.write(
                    state(2, record, 1),
                    append(2, entries(record, record, record)),
                    append(1, List.copyOf(written.subList(before, written.size()))));
        }
        assertThat(fixture.log.read(1, 1, written.size(), Long.MAX_VALUE)).isEqualTo(written);

        for (int round = 0; round < 10; round++) {
            int from = random.nextInt(written.size());
            int count = random.nextInt(written.size() - from);
            List<Integer> reserved = new ArrayList<>();

            List<Entry> read = fixture.log.read(
                    1,
                    from + 1,
                    written.size(),
                    Long.MAX_VALUE,
                    bytes -> reserved.size() < count && reserved.add(bytes));

            assertThat(read).isEqualTo(written.subList(from, from + count));
            assertThat(read).map(Entry::bytes).isEqualTo(reserved);
        }
    }

    @Test
    void reportsEachChangedBitOfARecordAsDamage() throws IOException {
        fixture.open().write(state(2, 1, 1), append(2, entries(1, 1, 1)), append(1, entries(1, 2, 1)), start(3, 5, 1));
        disk.kill();
        LogInspection.EntryRange extent =
                LogInspection.of(disk, "log").stretches().get(1L).get(0);
        fixture.open();

        for (int bit = (int) extent.from() * Byte.SIZE; bit < extent.to() * Byte.SIZE; bit++) {
            disk.flipBit(extent.path(), bit / Byte.SIZE, bit % Byte.SIZE);
            assertThatExceptionOfType(LogException.class)
                    .as("bit %d", bit)
                    .isThrownBy(() -> fixture.log.read(1, 1, 1, Long.MAX_VALUE))
                    .matches(LogException::isDamage);
            disk.flipBit(extent.path(), bit / Byte.SIZE, bit % Byte.SIZE);
        }
        assertThat(fixture.log.read(1, 1, 2, Long.MAX_VALUE)).isEqualTo(entries(1, 2, 1));
    }
}
