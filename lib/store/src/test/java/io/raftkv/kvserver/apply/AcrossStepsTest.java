package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.WrongShard;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.MemoryState;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shard 0 has all slots, and locks its part of a transaction whose home is shard 1. */
class AcrossStepsTest {
    private static final TransactionId ID = new TransactionId(1, 2, 3);
    private static final Terms TERMS = new Terms(ID, List.of(0, 1), 2_000, 0, false);

    private LoneShard shard = new LoneShard(0, false);

    AcrossStepsTest() throws IOException {}

    private static Bytes part(String... commands) throws CommandException {
        TransactionPart part = new TransactionPart(
                TERMS, List.of(), Stream.of(commands).map(LoneShard::parse).toList());
        return AcrossEntries.part(FeatureLevel.NEWEST, part, LoneShard.LIMITS, 1, 1);
    }

    private RespValue lock(String... commands) throws CommandException {
        return shard.apply(part(commands));
    }

    private void commit() {
        assertThat(shard.apply(AcrossEntries.finish(ID, true))).as("the commit").isEqualTo(RespValue.ok());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyTheFirstCommitChangesTheKeys(boolean isOnDisk) throws Exception {
        shard = new LoneShard(0, isOnDisk);
        assertThat(lock("incr a", "incr a")).isEqualTo(RespValue.array(RespValue.integer(1), RespValue.integer(2)));
        assertThat(shard.engine.size()).isZero();

        commit();
        commit();
        assertThat(shard.run("get a").asText()).isEqualTo("2");
        assertThat(shard.log.transactions().heapBytes()).isZero();
    }

    @Test
    void nothingElseChangesALockedKey() throws Exception {
        shard.run("set a 5 px 10");
        lock("incr a", "persist a");
        shard.timeMs += 1_000;
        int slot = KeySlot.of("a");

        assertThat(shard.run("set {a}2 1")).isEqualTo(AcrossEntries.LOCKED);
        assertThat(shard.run("set b 1")).isEqualTo(RespValue.ok());
        assertThat(shard.apply(CommandEncoder.flush())).isEqualTo(AcrossEntries.LOCKED);
        shard.apply(CommandEncoder.expire());
        shard.apply(SlotEntries.detach(1, new SlotRange(slot, slot, 1, 1)));
        commit();

        assertThat(shard.run("get a")).as("the locked key").isEqualTo(RespValue.bulk("6"));
    }

    @Test
    void aLockedKeyIsNotEvicted() throws Exception {
        shard.run("set a 5");
        lock("incr a");

        assertThat(shard.apply(Evictions.encode(0, List.of(new Evictions.Victim(Key.of("a"), 1)))))
                .isEqualTo(RespValue.integer(0));
    }

    @Test
    void oneForeignSlotRefusesTheWholePart() throws Exception {
        int slot = KeySlot.of("b");
        shard.apply(SlotEntries.detach(1, new SlotRange(slot, slot, 1, 1)));

        assertThat(WrongShard.parse(lock("mset a 1 b 1"))).as("the refusal").isNotNull();
        assertThat(shard.log.transactions().counts().locks()).isZero();
    }

    @Test
    void noBatchArrivesBeforeTheCommitOfAFlush() throws Exception {
        LoneShard source = shard;
        shard = new LoneShard(1, false);
        Queued flush = new Queued(0, DataCommands.findOnDatabase("flushdb"), new byte[1][0]);
        TransactionPart part =
                new TransactionPart(new Terms(ID, List.of(0, 1, 2), 2_000, 0, false), List.of(), List.of(flush));
        shard.apply(AcrossEntries.part(FeatureLevel.NEWEST, part, LoneShard.LIMITS, 1, 1));
        source.run("set a later");
        source.apply(SlotEntries.detach(1, new SlotRange(KeySlot.of("a"), KeySlot.of("a"), 1, 1)));

        shard.receive(source, 1_000);
        commit();
        shard.receive(source, 1_000);

        assertThat(shard.run("get a")).isEqualTo(RespValue.bulk("later"));
    }

    @Test
    void aCommitHasNoLimits() throws Exception {
        lock("setrange a 2000000 x", "append a " + "v".repeat(2 << 20));
        Bytes finish = AcrossEntries.finish(ID, true);

        assertThat(shard.apply(new Allowance(MemoryState.EXHAUSTED, 1, 1, -1).before(finish)))
                .as("the commit")
                .isEqualTo(RespValue.ok());
        assertThat(shard.run("strlen a").asLong()).isEqualTo(2_000_001 + (2 << 20));
    }

    @Test
    void aScriptCommitsWhatItsTrialHasWritten() throws Exception {
        RespValue trial = lock("eval local\tt=redis.call('time')[1];redis.call('set',KEYS[1],t);return(t) 1 a");
        shard.timeMs += 5_000;
        commit();

        assertThat(shard.run("get a")).isEqualTo(trial.asList().get(0));
    }

    @Test
    void aLateSwitchDoesNotFollowAStepOfALaterRun() {
        shard.apply(Sharing.encode(3, Sharing.Step.FREEZE, 1, 1, 1));
        shard.apply(Sharing.encode(3, Sharing.Step.COPY, 1, 1, 2));
        shard.apply(Sharing.encode(3, Sharing.Step.STATE, 2, 2, 1));

        shard.apply(Sharing.encode(3, Sharing.Step.SWITCH, 1, 1, 3));
        assertThat(shard.log.sharing().phase()).isEqualTo(Sharing.Phase.COPYING);
        shard.apply(Sharing.encode(3, Sharing.Step.SWITCH, 2, 2, 2));
        assertThat(shard.log.sharing().phase()).isEqualTo(Sharing.Phase.SHARED);
    }

    @Test
    void aSnapshotHasThePeakOfACommit() throws Exception {
        shard.run("set a " + "v".repeat(5 << 20));
        lock("copy a b", "del b");
        long peak = shard.log.transactions().peakBytes();
        Path file = Path.of("src", "test", "resources", "golden", "log-state-with-peak.hex");
        byte[] golden = HexFormat.of().parseHex(Files.readString(file).strip());

        shard = new LoneShard(0, false);
        shard.log.read(new ByteArrayInputStream(golden)).run();
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        shard.log.freeze().writeTo(snapshot);

        assertThat(snapshot.toByteArray()).isEqualTo(golden);
        assertThat(shard.log.transactions().peakBytes()).isEqualTo(peak).isGreaterThan(5 << 20);
    }

    @Test
    void aLockOfLevelFiveHasNoPeak() throws Exception {
        shard.run("set a " + "v".repeat(5 << 20));
        TransactionPart part =
                new TransactionPart(TERMS, List.of(), List.of(LoneShard.parse("copy a b"), LoneShard.parse("del b")));
        shard.apply(AcrossEntries.part(5, part, LoneShard.LIMITS, 1, 1));

        assertThat(shard.log.transactions().counts().locks()).isOne();
        assertThat(shard.log.transactions().peakBytes()).isZero();
    }

    /** The bytes of docs/internals/format.md. They must stay readable. */
    @Test
    void aSnapshotHasTheLocksAndTheSharedDatabase() throws Exception {
        shard.apply(Sharing.encode(3, Sharing.Step.SHARE, 7, 1, 1));
        lock("mset a 1 b 2", "eval redis.call('incr',KEYS[1]) 1 c");
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        shard.log.freeze().writeTo(snapshot);
        Path golden = Path.of("src", "test", "resources", "golden", "log-state-with-locks.hex");
        assertThat(HexFormat.of().formatHex(snapshot.toByteArray()))
                .isEqualTo(Files.readString(golden).strip());

        shard = new LoneShard(0, false);
        shard.log.read(new ByteArrayInputStream(snapshot.toByteArray())).run();

        assertThat(shard.log.sharing().isShared(3)).isTrue();
        assertThat(shard.run("set {c}2 1")).as("a write after the snapshot").isEqualTo(AcrossEntries.LOCKED);
        commit();
        assertThat(List.of(shard.run("get a"), shard.run("get b"), shard.run("get c")))
                .extracting(RespValue::asText)
                .containsExactly("1", "2", "1");
    }
}
