package io.raftkv.transfer.mirror;

import static io.raftkv.transfer.ServerLink.word;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabaseSet;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.KeySlot;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Applies the feed of a model with two shards, whose keys move between them. */
class ChangeApplierTest {
    private static final Selection CLUSTER = new Selection(DatabaseSet.NONE.with(Change.CLUSTER), -1, 0);
    /** Begins the values that no record has. */
    private static final String LARGE = "large";

    private final Map<String, String> source = new HashMap<>();
    private final Map<String, String> target = new HashMap<>();
    private final Map<String, Integer> shards = new HashMap<>();
    /** The indexes of both shards overlap, so that one cannot stand for the other. */
    private final long[] indexes = {0, 0};

    private final List<Change> feed = new ArrayList<>();
    private int fetched;
    private int written;
    private ChangeApplier applier = newApplier();

    private ChangeApplier newApplier() {
        ChangeApplier.Keys keys = new ChangeApplier.Keys() {
            @Override
            public void put(int database, RdbRecord.Value value) {
                target.put(text(value.key()), text(value.payload()));
                written++;
            }

            @Override
            public void abandon() {}

            @Override
            public void delete(int database, byte[] key) {
                target.remove(text(key));
            }

            @Override
            public void flush(int database, BitSet slots) {
                target.keySet().removeIf(key -> slots.get(KeySlot.of(key)));
            }
        };
        return new ChangeApplier(CLUSTER, keys, (database, shard, names, receiver) -> {
            for (byte[] key : names) {
                String value = source.get(text(key));
                receiver.mark();
                if (value != null) {
                    receiver.value(0, new RdbRecord.Value(key, RdbRecord.NO_DEADLINE, word(value), true, true));
                }
                receiver.ended(List.of(key), shardOf(text(key)), indexes[shardOf(text(key))]);
                fetched++;
            }
        });
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private int shardOf(String key) {
        return shards.computeIfAbsent(key, name -> 0);
    }

    private void set(String key, String value) {
        source.put(key, value);
        note(
                "set",
                word(key),
                "string",
                value.startsWith(LARGE) ? RespValue.nil() : RespValue.bulk(value),
                shardOf(key),
                new BitSet());
    }

    private void delete(String key) {
        source.remove(key);
        note("del", word(key), Change.NONE, RespValue.nil(), shardOf(key), new BitSet());
    }

    private void flush(int shard) {
        BitSet slots = new BitSet();
        shards.forEach((key, owner) -> slots.set(KeySlot.of(key), owner == shard));
        source.keySet().removeIf(key -> shardOf(key) == shard);
        note(Change.FLUSH, null, Change.NONE, RespValue.nil(), shard, slots);
    }

    private void note(String event, byte[] key, String type, RespValue value, int shard, BitSet slots) {
        feed.add(new Change(
                event, Change.CLUSTER, key, type, value, -1, 0, shard, ++indexes[shard], true, slots, Change.CLUSTER));
    }

    private void apply(int from, int to) throws IOException {
        applier.apply(feed.subList(from, to), false);
    }

    @Test
    void writesOnlyTheLastRecordOfAPage() throws IOException {
        set("k", LARGE);
        set("k", "1");
        set("k", "2");
        apply(0, 3);
        assertThat(target).isEqualTo(Map.of("k", "2"));
        assertThat(List.of(written, fetched)).containsExactly(1, 0);
    }

    @Test
    void anOlderSmallRecordDoesNotReplaceAFetchedValue() throws IOException {
        set("k", LARGE + 1);
        set("k", "small");
        set("k", LARGE + 2);
        for (int i = 0; i < 3; i++) {
            apply(i, i + 1);
            assertThat(target).isEqualTo(Map.of("k", LARGE + 2));
        }
        assertThat(fetched).isEqualTo(1);
    }

    @Test
    void endsEqualWhereverPagesEndAndTheMirrorRestarts() throws IOException {
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            int stored = 0;
            for (int step = 0; step < 40 || stored < feed.size(); step++) {
                if (step < 40 && random.nextInt(4) > 0) {
                    write(random, step);
                    continue;
                }
                int end = Math.min(feed.size(), stored + 1 + random.nextInt(3));
                apply(stored, end);
                if (random.nextInt(10) == 0) {
                    applier = newApplier(); // Before the cursor was stored.
                } else {
                    stored = end;
                }
            }
            assertThat(target).as("seed %d", seed).isEqualTo(source);
            Stream.of(source, target, shards).forEach(Map::clear);
            feed.clear();
            Arrays.fill(indexes, 0);
            applier = newApplier();
        }
    }

    private void write(Random random, int step) {
        String key = "k" + random.nextInt(3);
        switch (random.nextInt(12)) {
            case 0 -> flush(random.nextInt(2));
            case 1 -> shards.put(key, 1 - shardOf(key));
            case 2, 3 -> delete(key);
            default -> set(key, (random.nextBoolean() ? LARGE : "") + step);
        }
    }
}
