package io.raftkv.kvserver.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.ReaderEntries;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.feed.FeedBudget.Use;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.protocol.FeedStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How shards divide the default memory of the feed, and how their logs keep the result. */
class FeedBudgetTest {

    private static final long MIB = 1 << 20;
    private static final long BUDGET = 128 * MIB;

    private final List<Use> uses = new ArrayList<>(IntStream.range(0, 16)
            .mapToObj(shard -> new Use(shard, 0, 0, 8 * MIB))
            .toList());

    private void use(int shard, long keys, long recordBytes) {
        long limit = uses.get(shard).limit();
        uses.set(shard, new Use(shard, keys, Math.min(recordBytes, limit), limit));
    }

    /** Applies the changes in any order, and returns the limits at the end in MiB. */
    private List<Long> settle(Random random) {
        for (int round = 0; round < 2; round++) {
            List<Map.Entry<Integer, Long>> changes = new ArrayList<>(changes().entrySet());
            Collections.shuffle(changes, random);
            for (Map.Entry<Integer, Long> change : changes) {
                Use old = uses.get(change.getKey());
                long limit = change.getValue();
                uses.set(old.shard(), new Use(old.shard(), old.keys(), Math.min(old.recordBytes(), limit), limit));
                assertThat(uses.stream().mapToLong(Use::limit).sum()).isLessThanOrEqualTo(BUDGET);
            }
        }
        return uses.stream().map(use -> use.limit() / MIB).toList();
    }

    private Map<Integer, Long> changes() {
        return new FeedBudget(BUDGET, 64 * MIB, uses).changes();
    }

    @Test
    void theMemoryFollowsTheKeysAndTheRecords() {
        Random random = new Random(1);
        assertThat(changes()).isEmpty();

        use(0, 100_000, 0);
        use(5, 3, 500);
        assertThat(settle(random)).startsWith(64L).containsOnlyOnce(64L).containsOnly(64L, 4L);

        use(0, 100_000, 64 * MIB);
        use(5, 3, 2 * MIB);
        assertThat(settle(random)).startsWith(36L, 4L, 4L, 4L, 4L, 36L, 4L);

        IntStream.range(0, 16).forEach(shard -> use(shard, 100_000, 0));
        assertThat(settle(random)).containsOnly(8L);
    }

    @Test
    void theLimitsNeverExceedTheBudgetAndComeToRest() {
        Random random = new Random(2);
        for (int step = 0; step < 1_000; step++) {
            use(random.nextInt(16), random.nextInt(4) / 3 * random.nextInt(1_000_000), BUDGET >> random.nextInt(40));
            settle(random);
            settle(random);
            assertThat(changes()).as("step %d", step).isEmpty();
        }
    }

    private static long limit(FeedShards shards, int shard) {
        return shards.shard(shard).log.feed().readers().feedBytes();
    }

    @Test
    void theLogHasTheLimit() throws CommandException, IOException {
        FeedShards shards = new FeedShards(2);
        shards.feed("on");
        FeedShards.Shard shard = shards.shard(0);
        shard.apply(ReaderEntries.limit(20 * MIB));
        shards.feed("on maxage 100000");
        shard.load(shard.snapshot());
        shards.move("other", 0, 1);
        assertThat(List.of(limit(shards, 0), limit(shards, 1))).containsExactly(20 * MIB, 8 * MIB);

        for (int i = 0; i < 3_000; i++) {
            shard.run("set k " + "v".repeat(4_000));
        }
        assertThat(shard.feedBytes()).isGreaterThan(11 * MIB);
        shard.apply(ReaderEntries.limit(8 * MIB));
        shard.apply(CommandEncoder.expire());
        assertThat(shard.feedBytes()).isLessThanOrEqualTo(8 * MIB);

        shards.feed("on maxbytes " + MIB);
        shard.apply(ReaderEntries.limit(FeedSettings.MIN_BYTES));
        assertThat(limit(shards, 0)).as("a size of the user").isEqualTo(MIB);
    }

    @Test
    void aFeedFromBeforeTheUpgradeKeepsItsSizeUntilItIsReset() throws CommandException {
        FeedShards shards = new FeedShards(1, Feature.CHANGE_FEED.level());
        FeedSettings old = FeedStatus.of(shards.feed("on")).settings();
        assertThat(List.of(old.maxBytes(), old.evenBytes())).containsExactly(8 * MIB, 0L);

        shards.level = Feature.FEED_BUDGET.level();
        assertThat(FeedStatus.of(shards.feed("on")).settings()).isEqualTo(old);
        assertThat(FeedStatus.of(shards.feed("on maxbytes default")).settings())
                .isEqualTo(new FeedSettings(old.id(), old.databases(), List.of(), 64 * MIB, old.maxAgeMs(), 8 * MIB));
    }
}
