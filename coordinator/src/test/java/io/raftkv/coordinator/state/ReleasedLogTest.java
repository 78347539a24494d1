package io.raftkv.coordinator.state;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.testkit.RecordedLog;
import io.raftkv.testkit.Releases;
import java.io.IOException;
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

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void aReleasedSnapshotIsReadAndWrittenAsBefore(String commit) throws IOException {
        StateFixture fixture = foundedAt(Releases.level(commit));
        byte[] released = RecordedLog.read(Releases.file(commit, FILE)).snapshot();
        fixture.load(released);
        assertThat(fixture.snapshot()).as("other bytes need a new version").isEqualTo(released);
    }
}
