package io.raftkv.transfer.mirror;

import static io.raftkv.transfer.ServerLink.word;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabaseSet;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.KeySlot;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Checkpoint;
import io.raftkv.transfer.NamedKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Applies the feed of a model with two shards, whose keys move between them. */
class ChangeApplierTest {
    private static final Selection CLUSTER = new Selection(DatabaseSet.NONE.with(Change.CLUSTER), -1, 0);
    /** Begins the values that no record has. */
    private static final String LARGE = "large";

    /** Begins the values that have several parts. */
    private static final String HUGE = LARGE + " and huge";

    /** Begins the values that have one part, which the target takes only as many commands. */
    private static final String SLOW = LARGE + " and slow";

    private final Map<String, String> source = new HashMap<>();
    private final Map<String, String> target = new HashMap<>();
    private final Map<String, Integer> shards = new HashMap<>();
    /** The indexes of both shards overlap, so that one cannot stand for the other. */
    private final long[] indexes = {0, 0};

    private final List<Change> feed = new ArrayList<>();
    /** The keys that the target does not take at present. */
    private final Set<String> refused = new HashSet<>();

    private int requests;
    private int fetched;
    private int written;
    private long nowMs;
    /** The number of records that the applier has received. */
    private int read;
    /** Runs after each write to the target. */
    private Runnable check = () -> {};

    private Lane lane;
    private ChangeApplier applier;

    ChangeApplierTest() {
        start("", 0);
    }

    private void start(String waiting, int cursor) {
        lane = new Lane(() -> nowMs);
        lane.load(waiting, new Lane.Origin(0, "", 0));
        read = cursor;
        applier = new ChangeApplier(CLUSTER, new Keys(), this::fetch, lane, () -> nowMs);
    }

    private final class Keys implements ChangeApplier.Keys {
        private Map<KeyName, String> refusals = new HashMap<>();

        @Override
        public boolean isQuick(RdbRecord.Value value) {
            return value.isWhole() && !text(value.payload()).startsWith(SLOW);
        }

        @Override
        public void put(int database, RdbRecord.Value value) {
            if (refused.contains(text(value.key()))) {
                refusals.put(new KeyName(database, value.key()), "no room for " + text(value.key()));
            } else if (value.isLast()) {
                target.put(text(value.key()), text(value.payload()));
                written++;
            }
        }

        @Override
        public void expectValues() {}

        @Override
        public void abandon() {}

        @Override
        public void delete(KeyName name) {
            target.remove(text(name.bytes()));
            check.run();
        }

        @Override
        public void flush(int database, BitSet slots) {
            target.keySet().removeIf(key -> slots.get(KeySlot.of(key)));
        }

        @Override
        public Map<KeyName, String> takeRefusals() {
            Map<KeyName, String> taken = refusals;
            refusals = new HashMap<>();
            return taken;
        }
    }

    private void fetch(int database, int shard, List<byte[]> names, NamedKeys.Receiver receiver, Checkpoint between)
            throws IOException {
        requests++;
        for (byte[] key : names) {
            String value = source.get(text(key));
            int owner = shardOf(text(key));
            long index = indexes[owner];
            receiver.mark();
            between.pass();
            fetched++;
            if (value != null) {
                boolean isWhole = !value.startsWith(HUGE);
                receiver.value(0, new RdbRecord.Value(key, RdbRecord.NO_DEADLINE, word(value), true, isWhole));
                if (!isWhole) {
                    receiver.value(0, new RdbRecord.Value(key, RdbRecord.NO_DEADLINE, word(value), false, true));
                }
            }
            receiver.ended(List.of(key), owner, index);
        }
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private int shardOf(String key) {
        return shards.computeIfAbsent(key, name -> 0);
    }

    private void set(String key, String value) {
        source.put(key, value);
        noteValue("set", key);
    }

    private void noteValue(String event, String key) {
        String value = source.get(key);
        RespValue recorded = value.startsWith(LARGE) ? RespValue.nil() : RespValue.bulk(value);
        note(event, word(key), "string", recorded, shardOf(key), new BitSet());
    }

    private void rename(String from, String to) {
        source.put(to, source.remove(from));
        note("rename", word(from), Change.NONE, RespValue.nil(), shardOf(from), new BitSet());
        indexes[shardOf(from)] -= shardOf(from) == shardOf(to) ? 1 : 0;
        noteValue("rename", to);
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
        applier.apply(List.copyOf(feed.subList(from, to)), new Lane.Origin(from + 1, "" + from, 0), () -> {});
        read = to;
    }

    private void applyRest() throws IOException {
        apply(read, feed.size());
    }

    private boolean workOnLane(Checkpoint between) throws IOException {
        nowMs += 10_000;
        return applier.workOnLane(false, between);
    }

    private void emptyLane() throws IOException {
        for (int turn = 0; turn < 20 && !lane.isEmpty(); turn++) {
            workOnLane(() -> {});
        }
        assertThat(lane.encoded()).isEmpty();
    }

    @Test
    void otherKeysPassAHugeOneWhileItIsFetched() throws IOException {
        set("huge", HUGE + 1);
        set("fetched", LARGE);
        applyRest();
        assertThat(target).containsOnlyKeys("fetched");
        workOnLane(() -> {
            set("huge", HUGE + 2);
            set("small", "1");
            applyRest();
            assertThat(target).containsOnlyKeys("fetched", "small");
            assertThat(lane.oldest().orElseThrow().cursor()).isEqualTo("0");
        });
        assertThat(target).containsEntry("huge", HUGE + 1);
        assertThat(lane.oldest().orElseThrow().cursor()).isEqualTo("2");
        assertThat(applier.workOnLane(false, () -> {}))
                .as("a fetch without a rest")
                .isFalse();
        emptyLane();
        assertThat(target).isEqualTo(source);
    }

    @Test
    void slowValuesCostNoRequestOfTheirOwn() throws IOException {
        for (int i = 0; i < 100; i++) {
            set("slow" + i, SLOW);
        }
        set("fetched", LARGE);
        applyRest();
        assertThat(target).containsOnlyKeys("fetched");
        emptyLane();
        assertThat(target).isEqualTo(source);
        assertThat(requests).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {HUGE, SLOW, LARGE, "small"})
    void aRenamedValueStaysUnderOneOfItsNames(String value) throws IOException {
        set("a", value);
        applyRest();
        emptyLane();
        check = () -> assertThat(target).containsValue(value);
        refused.addAll(List.of("b", "c"));
        rename("a", "b");
        applyRest();
        workOnLane(() -> {});
        shards.put("c", 1);
        rename("b", "c");
        applyRest();
        workOnLane(() -> {});
        start(lane.encoded(), read);
        workOnLane(() -> {});
        assertThat(target).containsOnlyKeys("a");
        assertThat(lane.stuck()).containsExactly("no room for c");

        refused.clear();
        emptyLane();
        assertThat(target).containsOnlyKeys("c");
    }

    @Test
    void deletionsPassAndACopyFollowsWhenTheLaneOverflows() throws IOException {
        set("old", "1");
        set("moved", "1");
        applyRest();
        for (int i = 0; i < 300; i++) {
            String key = i + "x".repeat(1_000);
            refused.add(key);
            set(key, "1");
        }
        String far = "far".repeat(1_000);
        refused.add(far);
        delete("old");
        rename("moved", far);
        applyRest();
        assertThat(target).containsOnlyKeys("moved");
        assertThat(lane.stuck()).last().asString().contains("at least");
        assertThat(lane.needsCopy()).isFalse();

        refused.clear();
        workOnLane(() -> {});
        assertThat(lane.needsCopy()).isTrue();
        assertThat(lane.oldest().orElseThrow().cursor()).isEqualTo("2");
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
        for (int seed = 0; seed < 5_000; seed++) {
            Random random = new Random(seed);
            Marker marker = new Marker();
            for (int step = 0; step < 40; step++) {
                switch (random.nextInt(12)) {
                    case 0 -> start(marker.waiting, marker.cursor);
                    case 1, 2 -> workOnLane(() -> writeOrApply(random, marker));
                    default -> writeOrApply(random, marker);
                }
            }
            refused.clear();
            applyRest();
            emptyLane();
            assertThat(target).as("seed %d", seed).isEqualTo(source);
            Stream.of(source, target, shards).forEach(Map::clear);
            feed.clear();
            Arrays.fill(indexes, 0);
            start("", 0);
        }
    }

    private static final class Marker {
        String waiting = "";
        int cursor;
    }

    private void writeOrApply(Random random, Marker marker) throws IOException {
        if (random.nextInt(3) > 0) {
            write(random);
            return;
        }
        apply(read, Math.min(feed.size(), read + 1 + random.nextInt(3)));
        if (random.nextInt(5) > 0) {
            marker.waiting = lane.encoded();
            marker.cursor = read;
        }
    }

    private void write(Random random) {
        String key = "k" + random.nextInt(3);
        String other = "k" + random.nextInt(3);
        switch (random.nextInt(16)) {
            case 0 -> flush(random.nextInt(2));
            case 1 -> shards.put(key, 1 - shardOf(key));
            case 2, 3 -> delete(key);
            case 4 -> refused.add(key);
            case 5 -> refused.remove(key);
            case 6, 7, 8 -> {
                if (source.containsKey(key) && !key.equals(other)) {
                    rename(key, other);
                }
            }
            default -> set(key, List.of("", LARGE, SLOW, HUGE).get(random.nextInt(4)) + feed.size());
        }
    }
}
