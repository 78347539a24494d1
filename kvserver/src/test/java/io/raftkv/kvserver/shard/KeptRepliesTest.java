package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Workers pop jobs that are larger than the limit of the sessions, and ask again as after a failover. */
class KeptRepliesTest {
    private static final String JOB = "x".repeat(20_000);
    private static final byte[] REPLY = RespValue.bulk(JOB).toBytes();

    private LoneReplica replica = new LoneReplica();
    private int level = Feature.KEPT_RESULTS.level();

    @BeforeEach
    void openSessions() {
        for (int session = 1; session <= 3; session++) {
            replica.apply(0, SessionCommand.register("", new SessionLimits(10, 10, 1_000, 10_000)));
        }
    }

    private Bytes write(long session, long sequence, String... words) throws CommandException {
        byte[][] args = Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        Queued command = new Queued(1, DataCommands.findOnDatabase(words[0]), args);
        return CommandEncoder.encodeOnce(command, level, new Limits(1 << 10, 1 << 20), session, sequence);
    }

    private byte[] pop(long session) throws CommandException {
        return replica.apply(0, write(session, 1, "lpop", "jobs"));
    }

    @Test
    void eachJobArrivesAlsoAfterARestartAndARefusalOfTheFirstLevel() throws CommandException, IOException {
        replica.apply(0, write(3, 1, "rpush", "jobs", JOB, JOB));
        assertThat(pop(1)).isEqualTo(REPLY);
        assertThat(pop(2)).isEmpty();

        byte[] snapshot = replica.snapshot();
        replica = new LoneReplica();
        replica.load(snapshot);
        replica.apply(0, CommandEncoder.noMemoryInPlaceOf(write(3, 2, "rpush", "jobs", JOB)));

        assertThat(pop(1)).isEqualTo(REPLY);
        replica.apply(0, SessionCommand.close(1));
        assertThat(pop(2)).isEqualTo(REPLY);
    }

    @Test
    void aJobIsKeptForAsLongAsItsServerAsksForIt() throws CommandException {
        replica.apply(0, write(3, 1, "rpush", "jobs", JOB, JOB));
        pop(1);

        assertThat(replica.apply(ShardClient.TIMEOUT_MS, write(2, 1, "lpop", "jobs")))
                .isEmpty();
        assertThat(replica.apply(ShardClient.TIMEOUT_MS, write(1, 1, "lpop", "jobs")))
                .isEqualTo(REPLY);
    }

    @Test
    void theLogOfAnEarlierLevelIsExecutedAsInItsRelease() throws CommandException {
        level--;
        replica.apply(0, write(3, 1, "rpush", "jobs", JOB, JOB));

        assertThat(pop(1)).isEqualTo(REPLY);
        assertThat(pop(2)).isEqualTo(REPLY);
        assertThat(pop(1)).isEmpty();
    }
}
