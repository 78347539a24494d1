package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares random tables with an array that has the shard of each slot. */
class SlotOwnersTest {
    private static final int SHARDS = 9;

    /** Returns what random migrations have moved, in the order of their epochs. Many ranges touch each other, or an end. */
    private static List<SlotRange> history(Random random) {
        return LongStream.rangeClosed(1, 30)
                .mapToObj(epoch -> {
                    int[] ends = random.ints(2, 0, 17)
                            .map(part -> Math.max(0, Math.min(KeySlot.SLOTS - 1, 1_024 * part - random.nextInt(2))))
                            .sorted()
                            .toArray();
                    return new SlotRange(ends[0], ends[1], random.nextInt(SHARDS), epoch);
                })
                .toList();
    }

    private static SlotOwners of(int founders, List<SlotRange> ranges) {
        return ranges.stream().reduce(SlotOwners.founding(founders), SlotOwners::with, SlotOwners::merge);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void agreesWithAnArrayInWhateverOrderTheRangesArrive(long seed) {
        Random random = new Random(seed);
        int founders = random.nextInt(1, SHARDS);
        List<SlotRange> ranges = new ArrayList<>(history(random).subList(0, 6 * (int) seed));
        int[] model = IntStream.range(0, KeySlot.SLOTS)
                .map(slot -> KeySlot.shardOf(slot, founders))
                .toArray();
        ranges.forEach(range -> Arrays.fill(model, range.first(), range.last() + 1, range.shard()));
        Collections.shuffle(ranges, random);

        SlotOwners owners = of(founders, ranges);

        assertThat(IntStream.range(0, KeySlot.SLOTS).map(owners::shardOf).toArray())
                .isEqualTo(model);
        assertThat(owners.runs().stream()
                        .flatMapToInt(run -> IntStream.range(0, run.size()).map(i -> run.shard()))
                        .toArray())
                .isEqualTo(model);
        IntStream.range(0, SHARDS)
                .forEach(shard -> assertThat(owners.slotsOf(shard).stream().toArray())
                        .isEqualTo(IntStream.range(0, KeySlot.SLOTS)
                                .filter(slot -> model[slot] == shard)
                                .toArray()));
        assertThat(ranges).allMatch(owners::hasReached);
        assertThat(SlotOwners.of(owners.toReply())).isEqualTo(owners);
    }

    @Test
    void mergeIsCommutativeAssociativeAndIdempotent() {
        for (long seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            int founders = random.nextInt(1, SHARDS);
            List<SlotRange> history = history(random);
            Supplier<SlotOwners> some = () -> of(
                    founders,
                    history.stream().filter(range -> random.nextInt(4) == 0).toList());
            SlotOwners a = some.get();
            SlotOwners b = some.get();
            SlotOwners c = some.get();

            assertThat(a.merge(b)).as("seed %d", seed).isEqualTo(b.merge(a));
            assertThat(a.merge(b).merge(c)).as("seed %d", seed).isEqualTo(a.merge(b.merge(c)));
            assertThat(a.merge(a)).as("seed %d", seed).isSameAs(a);
        }
    }

    @Test
    void routingShowsReleasedClientsOnlyTheFoundingShards() {
        SlotLayout layout = new SlotLayout(
                SlotOwners.founding(2).with(new SlotRange(5, 9, 2, 3)),
                List.of(new Migration(7, 1, 3, 9_000, false, true)),
                List.of(4));
        ShardMap map = new ShardMap(
                7, List.of(1, 2, 1, 2, 2), new TreeMap<>(Map.of(1, List.of(":1"), 2, List.of(":2"))), layout);

        RespValue reply = ShardRouting.reply(false, map, RespValue.array(), Feature.SPLITS.level());

        assertThat(Fields.of(reply).<Integer>list("shards", RespValue::asInt)).containsExactly(1, 2);
        assertThat(ShardRouting.of(reply).map()).isEqualTo(map);
        assertThat(ShardMap.of(map.toReply())).isEqualTo(map);
    }
}
