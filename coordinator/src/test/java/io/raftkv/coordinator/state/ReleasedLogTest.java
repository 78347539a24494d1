package io.raftkv.coordinator.state;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.testkit.RecordedLog;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the coordinator's commands, results and snapshots with those of each release. */
class ReleasedLogTest {
    private static final String FILE = "coordinator-log.gz";
    private static final int SHARDS = 12;

    /** The level of the founder is that of the first recorded release. Later levels must not change what it means. */
    private final StateFixture fixture = new StateFixture(SHARDS, new Node(1, ":101", 0, 3));

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void aReleasedLogGivesTheSameResultsAndSnapshot(String commit) throws IOException {
        RecordedLog log = RecordedLog.read(Releases.file(commit, FILE));
        for (RecordedLog.Step step : log.steps()) {
            assertThat(new String(apply(step.timeMs(), Bytes.wrap(step.command())), ISO_8859_1))
                    .as("the result of entry %d, %s; another result needs a feature level", fixture.index, step.text())
                    .isEqualTo(new String(step.result(), ISO_8859_1));
        }
        assertThat(fixture.snapshot()).as("other bytes need a new version").isEqualTo(log.snapshot());
    }

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void releasedCommandsAreWrittenAsBefore(String commit) throws IOException {
        for (RecordedLog.Step step :
                RecordedLog.read(Releases.file(commit, FILE)).steps()) {
            Command command = CommandCodec.decode(Bytes.wrap(step.command()), FeatureLevel.NEWEST);
            assertThat(CommandCodec.encode(command).toArray()).as(step.text()).isEqualTo(step.command());
        }
    }

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void aReleasedSnapshotIsReadAndWrittenAsBefore(String commit) throws IOException {
        byte[] released = RecordedLog.read(Releases.file(commit, FILE)).snapshot();
        fixture.load(released);
        assertThat(fixture.snapshot()).as("other bytes need a new version").isEqualTo(released);
    }

    @Test
    @EnabledIfSystemProperty(named = "record", matches = ".+")
    void record() throws IOException {
        Random random = new Random(1);
        List<RecordedLog.Step> steps = new ArrayList<>();
        List<Class<?>> kinds = new ArrayList<>();
        for (int i = 1; i <= 2_000; i++) {
            Command command = RandomCommands.next(random, SHARDS);
            Bytes bytes = CommandCodec.encode(command);
            long timeMs = 1_000L * i;
            steps.add(new RecordedLog.Step(command.toString(), timeMs, bytes.toArray(), apply(timeMs, bytes)));
            kinds.add(command.getClass());
        }
        assertThat(kinds)
                .containsAll(Stream.of(Command.class.getPermittedSubclasses()).toList());
        new RecordedLog(steps, fixture.snapshot()).write(Releases.file(System.getProperty("record"), FILE));
    }

    private byte[] apply(long timeMs, Bytes command) {
        return fixture.state
                .apply(new EntryInfo(++fixture.index, timeMs, timeMs), command)
                .toBytes();
    }
}
