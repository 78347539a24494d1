package io.raftkv.kvserver.shard;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.testkit.RecordedLog;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the results and the snapshot of a shard with those of each release. {@code ShardLogRecorderTest} has made the log. */
class ReleasedLogTest {
    private final LoneReplica replica = new LoneReplica();

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void aReleasedLogGivesTheSameResultsAndSnapshot(String commit) throws IOException {
        RecordedLog log = RecordedLog.read(Releases.file(commit, LoneReplica.FILE));
        for (RecordedLog.Step step : log.steps()) {
            assertThat(new String(replica.apply(step.timeMs(), Bytes.wrap(step.command())), ISO_8859_1))
                    .as("the result of %s; another result needs a feature level", step.text())
                    .isEqualTo(new String(step.result(), ISO_8859_1));
        }
        assertHasSnapshot(log);
    }

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void aReleasedSnapshotIsReadAndWrittenAsBefore(String commit) throws IOException {
        RecordedLog log = RecordedLog.read(Releases.file(commit, LoneReplica.FILE));
        replica.load(log.snapshot());
        assertHasSnapshot(log);
    }

    private void assertHasSnapshot(RecordedLog log) throws IOException {
        assertThat(replica.snapshot()).as("other bytes need a new version").isEqualTo(log.snapshot());
    }
}
