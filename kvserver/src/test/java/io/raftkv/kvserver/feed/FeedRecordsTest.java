package io.raftkv.kvserver.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.Evictions;
import io.raftkv.kvserver.apply.ReaderEntries;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.protocol.KeySlot;
import io.raftkv.raft.MemoryState;
import io.raftkv.resp.RespValue;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What one shard records, and how much of it. */
class FeedRecordsTest {

    private static final String KIB = "v".repeat(1024);

    private final FeedShards shards = new FeedShards(2).on();
    private final FeedShards.Shard shard = shards.shard(0);

    private List<Change> all() throws CommandException {
        return shards.readAll("0", "");
    }

    @Test
    void eachTypeHasTheValueOfItsCommands() throws CommandException {
        shard.run("set s text px 5000", "hset h f 1", "sadd set m", "zadd z 1.5 m", "rpush l a b", "xadd x 1 f v");
        long writtenMs = shards.timeMs;

        assertThat(all())
                .extracting(Change::type, Change::value)
                .containsExactly(
                        tuple("string", RespValue.bulk("text")),
                        tuple("hash", RespValue.map(RespValue.bulk("f"), RespValue.bulk("1"))),
                        tuple("set", RespValue.array(RespValue.bulk("m"))),
                        tuple("zset", RespValue.map(RespValue.bulk("m"), new RespValue.DoubleValue(1.5))),
                        tuple("list", RespValue.array(RespValue.bulk("a"), RespValue.bulk("b"))),
                        tuple("stream", RespValue.nil()));
        assertThat(all().get(0).deadlineMs()).isEqualTo(writtenMs + 5000);
        assertThat(all().get(1).deadlineMs()).isEqualTo(-1);
    }

    @Test
    void aValueAboveFourKibIsLeftOut() throws CommandException {
        shard.run("set k " + KIB.repeat(4), "append k v", "del k");

        assertThat(all())
                .extracting(Change::lacksValue, Change::isDeletion)
                .containsExactly(tuple(false, false), tuple(true, false), tuple(false, true));
    }

    @Test
    void scriptsExpiryAndEvictionAreChanges() throws CommandException {
        shard.run(
                0,
                "eval redis.call('set','a',1,'px',5)redis.call('hset','h','f',1,'g',2) 0",
                "hpexpire h 5 fields 1 f");
        shard.run(0, "get a", "del missing", "set e 1");
        long version = shard.engine.read(1, shards.timeMs).version(Key.of("e"));
        shards.timeMs += 10;
        shard.apply(CommandEncoder.expire());
        shard.apply(Evictions.encode(1, List.of(new Evictions.Victim(Key.of("e"), version))));

        assertThat(all())
                .extracting(Change::event, Change::keyText, Change::isLast)
                .containsExactly(
                        tuple("set", "a", false),
                        tuple("hset", "h", false),
                        tuple("hpexpire", "h", true),
                        tuple("set", "e", true),
                        tuple("hexpired", "h", true),
                        tuple("expired", "a", true),
                        tuple("evicted", "e", true));
    }

    @Test
    void aWriteThatIsUndoneLeavesNoRecord() throws CommandException {
        RespValue reply = shard.run(0, "set a 1", "eval while(true)do(redis.call)('incr','n')end 0");
        shard.run("set b 2");

        assertThat(reply.errorMessage()).contains("nothing was changed");
        assertThat(all()).extracting(Change::keyText, Change::isLast).containsExactly(tuple("b", true));
    }

    @Test
    void theWorkForRecordsCountsAsTimeButAgainstNoLimit() throws CommandException {
        shard.run(0, "set k " + KIB.repeat(4));
        shards.steps = 2_000;

        assertThat(shard.run(0, "eval for\ti=1,300\tdo(redis.call)('pexpire','k',9999)end 0"))
                .isEqualTo(RespValue.array(RespValue.nil()));
        assertThat(shard.log.lastSteps()).isGreaterThan(30_000);
    }

    @Test
    void eventsOfDatabasesNameWhatTheyConcern() throws CommandException {
        shard.run(3, "set k 1", "move k 4", "swapdb 4 5", "flushdb");
        shards.move("k", 0, 1);
        shard.apply(CommandEncoder.flush());

        List<Change> changes = all();
        assertThat(changes)
                .extracting(Change::event, Change::database, Change::otherDatabase)
                .containsExactly(
                        tuple("set", 3, 3),
                        tuple("move", 3, 3),
                        tuple("move", 4, 4),
                        tuple("swapdb", 4, 5),
                        tuple("flush", 3, 3),
                        tuple("flush", Change.CLUSTER, Change.CLUSTER));
        assertThat(changes.get(4).slots().cardinality()).isEqualTo(KeySlot.SLOTS);
        assertThat(changes.get(5).slots().nextClearBit(0)).isEqualTo(Key.of("k").hashSlot());
        assertThat(shards.readAll("0", " DB 5")).extracting(Change::event).containsExactly("swapdb");
    }

    @Test
    void onlyTheSelectedKeysAreRecorded() throws CommandException {
        List<byte[]> prefixes = List.of("a:".getBytes(UTF_8), "b".getBytes(UTF_8));
        shards.on(8, new FeedSettings(8, DatabaseSet.parse("2"), prefixes, FeedSettings.MIN_BYTES, 1_000));
        shard.run(2, "mset a 1 a:1 1 bb 1 c 1");
        shard.run(1, "set a:2 1", "flushdb");

        assertThat(all()).extracting(Change::keyText).containsExactly("a:1", "bb");
    }

    @Test
    void aReaderBehindTheSizeIsToldSo() throws CommandException {
        String cursor = shards.now();
        for (int i = 0; i < 300; i++) {
            shard.run("set k " + i + KIB);
            assertThat(shard.feedBytes()).isLessThanOrEqualTo(FeedSettings.MIN_BYTES);
        }

        assertThat(shards.reply(cursor).errorMessage())
                .startsWith("COMPACTED shard 0 has only the changes of the last");
        assertThat(all())
                .hasSizeGreaterThan(200)
                .last()
                .extracting(Change::value)
                .isEqualTo(RespValue.bulk(299 + KIB));
    }

    @Test
    void oldRecordsAreRemovedAndAReaderAtTheEndContinues() throws CommandException {
        String early = shards.now();
        shard.run("set k 1");
        String atEnd = shards.now();
        assertThat(shard.log.feed().needsTrim(shard.engine, shards.timeMs)).isFalse();
        shards.timeMs += 2 * FeedShards.DAY_MS;

        assertThat(shard.log.feed().needsTrim(shard.engine, shards.timeMs)).isTrue();
        shard.apply(CommandEncoder.expire());
        shard.run("set k 2");

        assertThat(shards.reply(early).errorMessage()).startsWith("COMPACTED");
        assertThat(shards.values(atEnd)).containsExactly("2");
    }

    @Test
    void withoutMemoryNewRecordsReplaceOldOnesAndNoWriteFails() throws CommandException {
        shards.on(8, new FeedSettings(7, DatabaseSet.ALL, List.of(), 64 << 20, FeedShards.DAY_MS));
        for (int i = 0; i < 600; i++) {
            shard.run("set k " + KIB);
        }
        shards.memory = MemoryState.EXHAUSTED;
        for (int i = 0; i < 2_000; i++) {
            assertThat(shard.run("pexpire k 100000")).isEqualTo(RespValue.array(RespValue.integer(1)));
        }

        assertThat(shard.feedBytes()).isBetween(700L << 10, 768L << 10);
    }

    @Test
    void sharingADatabaseWithKeysEndsAllCursors() throws CommandException {
        shard.run(3, "set k 1");
        String cursor = shards.now();
        for (Sharing.Step step : List.of(Sharing.Step.FREEZE, Sharing.Step.COPY, Sharing.Step.SWITCH)) {
            shard.apply(Sharing.encode(4, step, 1, 1, 1));
        }

        assertThat(shards.reply(cursor).errorMessage()).startsWith("COMPACTED");
    }

    @Test
    void aStoredFeedAndItsCursorsStayReadable() throws Exception {
        FeedShards shards = new FeedShards(2, 5).on(); // The golden file has this feature level.
        FeedShards.Shard shard = shards.shard(0);
        shard.run("set s text px 5000", "hset h f 1", "del h");
        shard.run(3, "swapdb 3 4", "flushdb");
        shards.move("s", 0, 1);
        shards.move("s", 1, 0);
        shards.timeMs += FeedShards.DAY_MS / 2; // Begins another chunk.
        shard.run("del s");
        shard.apply(ReaderEntries.bookmark(new Bookmark("mirror:a", 5, 6)));
        Path golden = Path.of("src", "test", "resources", "golden", "state-with-feed.hex");
        List<String> lines = Files.readAllLines(golden);
        assertThat(lines)
                .containsExactly(
                        shards.page("0 COUNT 1").cursor(), HexFormat.of().formatHex(shard.snapshot()));

        shard.run("set later 1");
        shard.load(HexFormat.of().parseHex(lines.get(1)));

        assertThat(shards.readAll(lines.get(0), ""))
                .extracting(Change::event)
                .containsExactly("hset", "del", "swapdb", "flush", "del");
        assertThat(shard.log.feed().readers().bookmarks()).containsExactly(new Bookmark("mirror:a", 5, 6));
    }
}
