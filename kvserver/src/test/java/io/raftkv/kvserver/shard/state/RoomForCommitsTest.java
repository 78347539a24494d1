package io.raftkv.kvserver.shard.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.apply.Allowance;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.apply.TransactionPart;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A commit across shards has no limits. So other writes must leave its room, or it would close all replicas, again at each restart. */
class RoomForCommitsTest {
    private static final Limits LIMITS = new Limits(1024, 1 << 20);
    private static final TransactionId ID = new TransactionId(1, 2, 3);
    private static final String VALUE = "v".repeat(1_000);

    private final ServerMemory memory = new ServerMemory(50 << 20, 64 << 20);
    private ShardStateMachine state = newReplica();
    private long index;

    @BeforeEach
    void createLargeList() throws CommandException {
        for (int i = 0; i < 5_000; i++) {
            assertThat(run(allowance(), "rpush {a} " + VALUE).asLong()).isEqualTo(i + 1);
        }
    }

    @ParameterizedTest
    @CsvSource({"del, false, 0", "del, true, 0", "exists, false, 4", "exists, true, 4"})
    void aCommitFitsIntoAServerThatHasFilledSinceItsTrial(String last, boolean restarts, long copies) throws Exception {
        lockCopies(last);
        if (restarts) {
            restart();
        }
        while (memory.state() != MemoryState.EXHAUSTED) {
            assertThat(run(allowance(), "rpush b " + VALUE).asLong()).isPositive();
        }

        finish(true);

        assertThat(run(allowance(), "exists {a}1 {a}2 {a}3 {a}4").asLong()).isEqualTo(copies);
    }

    @Test
    void noLongWriteTakesTheRoomUntilTheLockEnds() throws CommandException {
        String grow = "eval for\ti=1,20000\tdo\tredis.call('rpush',KEYS[1],ARGV[1])end\treturn(1) 1 b " + VALUE;
        Allowance beforeTrial = allowance();
        lockCopies("del");

        assertThat(run(beforeTrial, grow).errorMessage()).startsWith("OOM");
        assertThat(run(allowance(), grow).errorMessage()).startsWith("OOM");

        finish(false);
        assertThat(run(allowance(), grow).asLong()).isOne();
    }

    @Test
    void aPeakNeitherLimitsThePartsInOtherShardsNorShrinksACache() throws CommandException {
        long allowed = allowance().bytes();
        long limit = memory.dataLimit();
        lockCopies("del");

        assertThat(allowance().bytes()).isGreaterThan(allowed - 1_000_000);
        assertThat(memory.dataLimit()).isGreaterThan(limit - 1_000_000);
    }

    @Test
    void aReplicaThatLeavesKeepsNoRoom() throws CommandException {
        long before = memory.bytesUntilExhausted();
        lockCopies("del");
        assertThat(memory.bytesUntilExhausted()).isLessThan(before - 10_000_000);

        state.willClose();
        assertThat(memory.bytesUntilExhausted()).isGreaterThanOrEqualTo(before);
    }

    private ShardStateMachine newReplica() {
        return new ShardStateMachine(null, Ownership.first(0, 1), memory);
    }

    private void restart() throws IOException {
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        try (StateMachine.FrozenState frozen = state.freeze()) {
            frozen.writeTo(snapshot);
        }
        state.willClose();
        state = newReplica();
        state.load(new ByteArrayInputStream(snapshot.toByteArray())).run();
    }

    private void lockCopies(String last) throws CommandException {
        List<Queued> commands = Stream.of(
                        "copy {a} {a}1",
                        "copy {a} {a}2",
                        "copy {a} {a}3",
                        "copy {a} {a}4",
                        last + " {a}1 {a}2 {a}3 {a}4")
                .map(RoomForCommitsTest::parse)
                .toList();
        TransactionPart part = new TransactionPart(new Terms(ID, List.of(0, 1), 2_000, 0, false), List.of(), commands);
        assertThat(apply(allowance(), AcrossEntries.part(FeatureLevel.NEWEST, part, LIMITS, 1, 1))
                        .asList())
                .endsWith(RespValue.integer(4));
    }

    private void finish(boolean commits) {
        assertThat(apply(allowance(), AcrossEntries.finish(ID, commits))).isEqualTo(RespValue.ok());
    }

    private Allowance allowance() {
        return memory.allowance(memory.state(), state.log().addedBytes(), 0);
    }

    private static Queued parse(String line) {
        String[] words = line.split(" ", -1);
        byte[][] args = Stream.of(words).map(word -> word.getBytes(UTF_8)).toArray(byte[][]::new);
        return new Queued(0, DataCommands.get(words[0]), args);
    }

    private RespValue run(Allowance allowance, String line) throws CommandException {
        Queued call = parse(line);
        return apply(allowance, CommandEncoder.encode(call.command(), FeatureLevel.NEWEST, call.args(), LIMITS));
    }

    private RespValue apply(Allowance allowance, Bytes write) {
        Bytes entry = allowance.before(write);
        return (RespValue)
                state.apply(new EntryInfo(++index, 0, 0), entry.slice(SessionCommand.payloadAt(entry), entry.length()));
    }
}
