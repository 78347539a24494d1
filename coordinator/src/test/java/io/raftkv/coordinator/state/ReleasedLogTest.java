package io.raftkv.coordinator.state;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.testkit.RecordedLog;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the coordinator's commands, results and snapshots with those of each release. */
class ReleasedLogTest {
    static final String FILE = "coordinator-log.gz";
    static final int SHARDS = 12;

    /** Returns a new cluster of a release. Later levels must not change what its level means. */
    static StateFixture foundedAt(int level) {
        return new StateFixture(SHARDS, new Node(1, ":101", 0, level));
    }

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void aReleasedLogGivesTheSameResultsAndSnapshot(String commit) throws IOException {
        StateFixture fixture = foundedAt(Releases.level(commit));
        RecordedLog log = RecordedLog.read(Releases.file(commit, FILE));
        for (RecordedLog.Step step : log.steps()) {
            assertThat(new String(
                            fixture.apply(step.timeMs(), Bytes.wrap(step.command()))
                                    .toBytes(),
                            ISO_8859_1))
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

    /** Nodes of the release could not decode a new command with their level. */
    @Test
    void aNewCommandHasALaterLevel() throws IOException {
        String commit = Releases.newest();
        Set<Class<?>> released = RecordedLog.read(Releases.file(commit, FILE)).steps().stream()
                .map(step -> CommandCodec.decode(Bytes.wrap(step.command()), FeatureLevel.NEWEST)
                        .getClass())
                .collect(Collectors.toSet());
        Random random = new Random(1);
        assertThat(Stream.generate(() -> RandomCommands.next(random, SHARDS))
                        .limit(5_000)
                        .filter(command -> command.feature().isIn(Releases.level(commit)))
                        .map(Command::getClass)
                        .filter(kind -> !released.contains(kind))
                        .distinct())
                .as("commands that %s lacks; their feature() must return a Feature of a later level", commit)
                .isEmpty();
    }

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void aReleasedSnapshotIsReadAndWrittenAsBefore(String commit) throws IOException {
        StateFixture fixture = foundedAt(Releases.level(commit));
        byte[] released = RecordedLog.read(Releases.file(commit, FILE)).snapshot();
        fixture.load(released);
        assertThat(fixture.snapshot()).as("other bytes need a new version").isEqualTo(released);
    }
}
