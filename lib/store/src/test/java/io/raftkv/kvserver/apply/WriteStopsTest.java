package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.WriteStop;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WriteStopsTest {
    private static final int LEVEL = FeatureLevel.NEWEST;
    private static final TransactionId ID = new TransactionId(1, 2, 3);
    private static final List<Watched> WATCHED = List.of(new Watched(0, Key.of("a"), 1));

    private LoneShard shard = new LoneShard(0, false);

    WriteStopsTest() throws IOException {}

    private StopEntries.Outcome stop(String owner, long leaseMs) {
        return StopEntries.Outcome.of(shard.apply(StopEntries.stop(owner, leaseMs)));
    }

    private List<String> ownersAfter(Bytes entry) {
        return StopEntries.Outcome.of(shard.apply(entry)).stops().stream()
                .map(WriteStop::owner)
                .toList();
    }

    private static List<Queued> parse(String... commands) {
        return Stream.of(commands).map(LoneShard::parse).toList();
    }

    private static Bytes single(String command) throws CommandException {
        Queued call = LoneShard.parse(command);
        return CommandEncoder.encode(call.command(), LEVEL, call.args(), LoneShard.LIMITS);
    }

    private static Bytes part(String... commands) throws CommandException {
        Terms terms = new Terms(ID, List.of(0, 1), 2_000, 0, false);
        return AcrossEntries.part(LEVEL, new TransactionPart(terms, WATCHED, parse(commands)), LoneShard.LIMITS, 1, 1);
    }

    private static List<Bytes> groups(String... commands) throws CommandException {
        return List.of(
                CommandEncoder.transaction(LEVEL, WATCHED, parse(commands), LoneShard.LIMITS),
                CommandEncoder.pipelineOnce(LEVEL, false, parse(commands), LoneShard.LIMITS, 1, 1),
                part(commands));
    }

    @Test
    void noFormOfAWritePasses() throws Exception {
        shard.run("set a 1");
        stop("one", WriteStops.LASTING);
        byte[] before = shard.data();
        byte[][] load = Stream.of("script", "load", "return 1")
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        List<Bytes> writes = List.of(
                single("del a"),
                single("eval redis.call('del',KEYS[1]) 1 a"),
                single("rkv.script ~* eval redis.call('del',KEYS[1]) 1 a"),
                CommandEncoder.flush(),
                SlotEntries.reporting(CommandEncoder.flush(), new BitSet()),
                CommandEncoder.scripts(LEVEL, load, LoneShard.LIMITS),
                Evictions.encode(0, List.of(new Evictions.Victim(Key.of("a"), 1))),
                Sharing.encode(1, Sharing.Step.FREEZE, 1, 1, 1));
        for (Bytes write : Stream.concat(writes.stream(), groups("get a", "del a").stream())
                .toList()) {
            assertThat(StoppedCommands.contain(write)).isTrue();
            assertThat(shard.apply(Allowance.DEFAULT.before(write))).isSameAs(WriteStops.PAUSED);
        }
        assertThat(shard.data()).isEqualTo(before);
        assertThat(AnswerCodec.INSTANCE.isKept(WriteStops.PAUSED)).isFalse();
    }

    @Test
    void readsAndExpiryGoOn() throws Exception {
        shard.run("set a 1");
        shard.run("set b 1 px 5");
        stop("one", WriteStops.LASTING);
        shard.timeMs += 10;
        assertThat(shard.apply(CommandEncoder.expire()).asLong()).isOne();
        for (Bytes reads : groups("get a", "eval_ro return(2) 1 a")) {
            assertThat(shard.apply(reads)).isEqualTo(RespValue.array(RespValue.bulk("1"), RespValue.integer(2)));
        }
        assertThat(StoppedCommands.contain(single("rkv.script ~* EVAL_RO return(2) 1 a")))
                .isFalse();
    }

    @Test
    void eachOwnerEndsOnlyItsOwnStop() {
        stop("switch", WriteStops.LASTING);
        stop("drill", 1_000);
        assertThat(ownersAfter(StopEntries.resume("drill"))).containsExactly("switch");
        stop("drill", 1_000);
        assertThat(ownersAfter(StopEntries.resume(""))).containsExactly("drill");
    }

    @Test
    void aLeaseEndsUnlessItIsRenewedOrReplaced() throws Exception {
        long beginMs = shard.timeMs;
        List.of("killed", "renewed", "committed").forEach(owner -> stop(owner, 1_000));
        shard.timeMs += 999;
        stop("renewed", 1_000);
        stop("committed", WriteStops.LASTING);
        stop("committed", 1_000);
        assertThat(ownersAfter(StopEntries.expire())).hasSize(3);
        shard.timeMs++;
        assertThat(ownersAfter(StopEntries.expire())).containsExactly("renewed", "committed");
        shard.timeMs += 1_000_000;
        shard.apply(StopEntries.expire());
        assertThat(shard.log.stops().all()).containsExactly(new WriteStop("committed", beginMs, true));
    }

    @Test
    void anOpenTransactionEndsBeforeTheShardRests() throws Exception {
        shard.run("set a 1");
        shard.apply(part("incr a"));
        stop("one", WriteStops.LASTING);
        assertThat(stop("one", WriteStops.LASTING).rests()).isFalse();
        shard.apply(AcrossEntries.finish(ID, true));
        assertThat(shard.run("get a").asText()).isEqualTo("2");
        assertThat(stop("one", WriteStops.LASTING).rests()).isTrue();
    }

    @Test
    void slotsOnTheirWayNameTheirShard() {
        int slot = KeySlot.of("a");
        stop("one", WriteStops.LASTING);
        shard.apply(SlotEntries.detach(1, new SlotRange(slot, slot, 3, 1)));
        StopEntries.Outcome outcome = stop("one", WriteStops.LASTING);
        assertThat(outcome.rests()).isFalse();
        assertThat(outcome.shards()).isEqualTo(4);
    }

    /** The bytes of docs/internals/format.md. They must stay readable. */
    @Test
    void aSnapshotHasTheStops() throws Exception {
        stop("one", WriteStops.LASTING);
        stop("two", 1_000);
        List<WriteStop> stops = shard.log.stops().all();
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        shard.log.freeze().writeTo(snapshot);
        Path golden = Path.of("src", "test", "resources", "golden", "log-state-with-stops.hex");
        assertThat(HexFormat.of().formatHex(snapshot.toByteArray()))
                .isEqualTo(Files.readString(golden).strip());

        shard = new LoneShard(0, false);
        shard.log.read(new ByteArrayInputStream(snapshot.toByteArray())).run();
        assertThat(shard.log.stops().all()).isEqualTo(stops);
        shard.timeMs += 1_000;
        assertThat(ownersAfter(StopEntries.expire())).containsExactly("one");
    }
}
