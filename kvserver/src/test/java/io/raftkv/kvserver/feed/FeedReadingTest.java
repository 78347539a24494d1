package io.raftkv.kvserver.feed;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;
import static org.assertj.core.api.Assertions.tuple;

import io.raftkv.access.User;
import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.feed.FeedFilter;
import io.raftkv.kvserver.command.feed.FeedPosition;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.protocol.FeedStatus;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How a reader passes through the feeds of several shards. */
class FeedReadingTest {

    private FeedShards shards = new FeedShards(3).on();

    private void set(int shard, String value) {
        try {
            shards.shard(shard).run("set k " + value);
        } catch (CommandException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void theChangesOfAKeyKeepTheirOrderThroughMoves() throws CommandException {
        String cursor = shards.now();
        List<String> written = new ArrayList<>();
        int at = 0;
        for (int next : new int[] {2, 1, 0, 1, 2, 0}) {
            for (int i = 0; i < 5; i++) {
                written.add("v" + written.size());
                set(at, written.get(written.size() - 1));
            }
            shards.move("k", at, next);
            at = next;
        }

        assertThat(shards.values(cursor)).as("the order of the key").isEqualTo(written);
    }

    @Test
    void theOldestCursorSkipsWhatPrecedesARemovedArrival() throws CommandException {
        set(0, "old");
        shards.move("k", 0, 1);
        set(1, "removed");
        shards.timeMs += 2 * FeedShards.DAY_MS;
        shards.shard(1).apply(CommandEncoder.expire());
        set(1, "new");

        assertThat(shards.values("0")).as("the oldest values").containsExactly("new");
    }

    @Test
    void thePresentIsNotBeforeAMoveInOneShardAndBehindItInAnother() throws CommandException {
        shards.move("other", 0, 1);
        shards.afterReply = shard -> {
            shards.afterReply = later -> {};
            set(0, "old");
            shards.move("k", 0, 1);
            set(1, "new");
        };

        assertThat(shards.values(shards.now())).as("the values after $").isEmpty();
    }

    @Test
    void aSourceThatHasRepliedBeforeAMoveIsAskedAgain() throws CommandException {
        String cursor = shards.now();
        shards.move("other", 0, 1);
        shards.afterReply = shard -> {
            if (shard == 0) {
                shards.afterReply = later -> {};
                set(0, "old");
                shards.move("k", 0, 1);
                set(1, "new");
            }
        };

        assertThat(shards.readAll(cursor, ""))
                .extracting(change -> change.value().asText())
                .containsExactly("old", "new");
    }

    @Test
    void aCursorFromBeforeALossOfEntriesIsRefused() throws CommandException, IOException {
        shards.level = Feature.CHANGE_FEED.level(); // Without eras, which FeedHistoryTest covers.
        set(0, "kept");
        String kept = shards.now();
        byte[] before = shards.shard(0).snapshot();
        set(0, "lost");
        String lost = shards.now();
        shards.shard(0).load(before);

        assertThat(shards.reply(lost).errorMessage()).startsWith("COMPACTED shard 0 has lost changes");
        set(0, "other");
        assertThat(shards.reply(lost).isError()).as("a reused number").isTrue();
        assertThat(shards.values(kept)).containsExactly("other");
    }

    @Test
    void aReaderDoesNotWaitForRecordsThatASourceHasLost() throws CommandException, IOException {
        String cursor = shards.now();
        shards.move("other", 0, 1);
        byte[] before = shards.shard(0).snapshot();
        set(0, "lost");
        shards.move("k", 0, 1);
        shards.shard(0).load(before);

        assertThat(shards.reply(cursor).errorMessage()).startsWith("COMPACTED shard 0 has lost changes");
        assertThat(shards.values(shards.now())).isEmpty();
    }

    @Test
    void aSilentShardHoldsBackOnlyItsOwnChanges() throws CommandException {
        shards.move("k", 0, 1);
        String cursor = shards.now();
        shards.shard(0).run("set other 0");
        set(1, "1");
        shards.silent.add(1);

        ChangePage page = shards.page(cursor);
        assertThat(page.changes()).extracting(Change::keyText).containsExactly("other");
        assertThat(page.untilMs()).isZero();
        assertThat(shards.reply(page.cursor()).errorMessage()).matches("TRYAGAIN .*\\(shard 1\\)");
        shards.silent.clear();
        assertThat(shards.values(page.cursor())).containsExactly("1");
    }

    @Test
    void theOutagesOfAShardDoNotAddUpForAReaderThatWaits() throws CommandException {
        shards.move("k", 0, 1);
        FeedCursor cursor = ChangesRequest.parse(FeedShards.words("RKV.CHANGES " + shards.now()), FeedShards.LIMITS)
                .cursor();
        FeedFilter all = new FeedFilter(DatabaseSet.ALL, null, null, -1);
        PageAssembly page = new PageAssembly(shards, cursor, 10, false, () -> all);
        List<Integer> endsAfterOutages = new ArrayList<>();

        for (int outage = 0; outage < 10; outage++) {
            AtomicInteger calls = new AtomicInteger();
            shards.afterReply = shard -> {
                if (shard == 1 && calls.incrementAndGet() == 1) {
                    shards.silent.add(1);
                } else {
                    shards.silent.clear();
                }
            };
            page.reopen(page.ends().keySet());
            page.fill(1 << 20, () -> endsAfterOutages.add(page.ends().size()), error -> fail(error.errorMessage()));
        }

        assertThat(endsAfterOutages).hasSize(10).containsOnly(2);
    }

    @Test
    void theLastChangeOfAWriteIsMarkedWhateverTheFilterAndThePagesAre() throws CommandException {
        shards.shard(0).run("set a1 1", "set b 1", "set a2 1", "set b 2");
        shards.shard(0).run("set b 3", "set a3 1");

        for (int count = 1; count < 4; count++) {
            assertThat(shards.readAll("0", " MATCH a* COUNT " + count))
                    .extracting(Change::keyText, Change::isLast)
                    .containsExactly(tuple("a1", false), tuple("a2", true), tuple("a3", true));
        }
    }

    @Test
    void theRightsOfTheReaderReachOtherServers() throws CommandException {
        shards.shard(0).run("set app:cluster 1", "set secret 1");
        shards.shard(0).run(2, "set app:2 1", "set other:2 1");
        shards.shard(0).run(3, "set app:3 1", "set other:3 1", "flushdb");
        shards.user = User.parse("u on nopass +@read ~app:* db=2,5 (+rkv.changes ~other:* db=2) (+get ~*)");
        assertThat(shards.readAll("0", "")).extracting(Change::keyText).containsExactly("app:2", "other:2");

        shards.shared = 5;
        assertThat(shards.readAll("0", " DB 5")).extracting(Change::keyText).containsExactly("app:cluster");
    }

    private RespValue feed(String options) throws CommandException {
        return shards.feed(options);
    }

    @Test
    void onlyAnotherSelectionEndsTheCursors() throws CommandException {
        shards.move("k", 0, 1);
        String cursor = shards.now();
        set(1, "1");

        assertThat(FeedStatus.of(feed("on maxbytes 1000000")).settings().maxAgeMs())
                .isEqualTo(FeedShards.DAY_MS);
        assertThat(feed("on prefix k").errorMessage()).contains("needs RESTART");
        assertThat(feed("on maxbytes 100000000").errorMessage()).contains("allowed are 32mb for each");
        assertThat(shards.values(cursor)).containsExactly("1");

        assertThat(FeedStatus.of(feed("on prefix k restart")).isComplete()).isTrue();
        assertThat(shards.reply(cursor).errorMessage()).startsWith("COMPACTED the cursor belongs to another");
        assertThat(FeedStatus.of(feed("off")).settings()).isNull();
        assertThat(shards.reply("$").errorMessage()).startsWith("NOFEED the change feed is off");
        assertThat(shards.shard(1).engine.size()).as("only the key").isEqualTo(1);
        assertThat(FeedStatus.of(feed("on")).settings().evenBytes()).isEqualTo(8 << 20);
    }

    @Test
    void anInterruptedStartIsReportedAndCanBeRepeated() throws CommandException {
        shards.move("k", 0, 1);
        feed("off");
        shards.on(Long.MAX_VALUE / 4, new FeedSettings(9, DatabaseSet.ALL, List.of(), 1 << 20, 1_000));

        assertThat(shards.reply("$").errorMessage()).contains("have not reached all shards");
        feed("on");
        String cursor = shards.now();
        set(1, "1");
        assertThat(shards.values(cursor)).containsExactly("1");
    }

    @Test
    void aFeedThatStartsWhileTheFirstSlotsOfAShardAreOnTheirWayHasItsWrites() throws CommandException {
        shards = new FeedShards(2);
        Runnable arrival = shards.beginMove("k", 0, 1);
        feed("on");
        String cursor = shards.now();
        arrival.run();
        set(1, "1");

        assertThat(shards.values(cursor)).containsExactly("1");
    }

    @Test
    void aShardThatGetsTheFeedAfterItsFirstWriteEndsTheEarlierCursors() throws CommandException {
        shards = new FeedShards(2);
        Runnable arrival = shards.beginMove("k", 0, 1);
        String cursor = shards.on().now();
        arrival.run();
        set(1, "unrecorded");
        feed("on");

        assertThat(shards.reply(cursor).errorMessage()).startsWith("COMPACTED shard 1");
    }

    @Test
    void aCursorSurvivesItsTextAndNoDamageIsAccepted() throws CommandException {
        Random random = new Random(1);
        for (int run = 0; run < 2_000; run++) {
            List<FeedPosition> positions = Stream.generate(() -> (random.nextLong() >>> 1) >>> random.nextInt(64))
                    .map(number -> number == 0
                            ? FeedPosition.START
                            : new FeedPosition(
                                    number, random.nextInt() >>> 1, random.nextInt(2) * (random.nextLong() >>> 1)))
                    .limit(random.nextInt(20))
                    .toList();
            FeedCursor cursor = new FeedCursor(1 + (random.nextLong() >>> 2), positions);
            byte[] text = cursor.text().getBytes(US_ASCII);
            assertThat(FeedCursor.parse(text)).isEqualTo(cursor);

            byte[] shortened = Arrays.copyOf(text, random.nextInt(text.length));
            text[random.nextInt(text.length - 1)] += (byte) (1 + random.nextInt(255));
            for (byte[] damaged : List.of(text, shortened)) {
                assertThatThrownBy(() -> FeedCursor.parse(damaged)).hasMessageStartingWith("ERR the cursor is damaged");
            }
        }
    }
}
