package io.raftkv.kvserver.feed;

import static io.raftkv.protocol.Containment.CONTAINED;
import static io.raftkv.protocol.Containment.LOST;
import static io.raftkv.protocol.Containment.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.protocol.Containment;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whether shards can tell a cursor of their own past from one of a past that they have lost. */
class FeedHistoryTest {

    private FeedShards shards = new FeedShards(2).on();

    private Containment history(String cursor) {
        return Containment.of(shards.history(cursor));
    }

    private String write(int shard, int times) throws CommandException {
        for (int i = 0; i < times; i++) {
            shards.shard(shard).run("set k v");
        }
        return shards.now();
    }

    private void trimAll() {
        shards.timeMs += 10 * FeedShards.DAY_MS;
        shards.all.forEach(shard -> shard.apply(CommandEncoder.expire()));
    }

    private void restart(int shard) throws IOException {
        shards.shard(shard).load(shards.shard(shard).snapshot());
    }

    @Test
    void theProofOutlivesAllThatLosesNothing() throws CommandException, IOException {
        List<String> cursors = new ArrayList<>(List.of(shards.now(), write(0, 3)));
        restart(0);
        shards.move("k", 0, 1);
        cursors.add(write(1, 3));
        shards.move("k", 1, 0);
        assertThat(cursors).map(this::history).containsOnly(CONTAINED);
        shards.move("other", 0, 1);
        shards.shard(0).run(3, "set shared v");
        cursors.add(write(0, 1));
        for (Sharing.Step step : List.of(Sharing.Step.FREEZE, Sharing.Step.COPY, Sharing.Step.SWITCH)) {
            shards.shard(0).apply(Sharing.encode(4, step, 1, 1, 1));
        }
        assertThat(shards.reply(cursors.get(3)).errorMessage()).startsWith("COMPACTED");
        cursors.add(shards.now());
        shards.feed("on restart");
        cursors.add(write(0, 1));
        shards.feed("off");
        restart(0);
        assertThat(cursors).map(this::history).containsOnly(CONTAINED);

        shards.feed("on");
        cursors.add(write(0, 20));
        trimAll();
        restart(1);
        assertThat(cursors).map(this::history).containsOnly(CONTAINED);
    }

    @Test
    void aCursorIsContainedExactlyIfNoRollbackHasPassedIt() throws CommandException, IOException {
        record Copy(byte[] state, List<String> past) {}
        for (int seed = 0; seed < 30; seed++) {
            Random random = new Random(seed);
            shards = new FeedShards(1);
            List<Copy> copies = new ArrayList<>(List.of(new Copy(shards.shard(0).snapshot(), List.of())));
            List<String> past = new ArrayList<>();
            List<String> all = new ArrayList<>();
            for (int step = 0; step < 40; step++) {
                switch (random.nextInt(8)) {
                    case 0 -> copies.add(new Copy(shards.shard(0).snapshot(), List.copyOf(past)));
                    case 1 -> {
                        Copy copy = copies.get(random.nextInt(copies.size()));
                        shards.shard(0).load(copy.state());
                        past = new ArrayList<>(copy.past());
                    }
                    case 2 -> restart(0);
                    case 3 -> trimAll();
                    case 4 -> shards.feed(random.nextBoolean() ? "off" : "on restart");
                    default -> {
                        shards.feed("on");
                        past.add(write(0, 1 + random.nextInt(5)));
                        all.add(past.get(past.size() - 1));
                    }
                }
                for (String cursor : all) {
                    boolean isKept = past.contains(cursor);
                    assertThat(history(cursor)).as("seed %d", seed).isEqualTo(isKept ? CONTAINED : LOST);
                    assertThat(isKept || shards.reply(cursor).isError()).isTrue();
                }
            }
        }
    }

    @Test
    void aClockThatGoesBackWithTheLogDeceivesNoReader() throws CommandException, IOException {
        shards.now();
        restart(0);
        byte[] copy = shards.shard(0).snapshot();
        long timeMs = shards.timeMs;
        String lost = write(0, 2);
        shards.shard(0).load(copy);
        shards.timeMs = timeMs;
        write(0, 2);

        assertThat(shards.reply(lost).errorMessage()).startsWith("COMPACTED shard 0 has lost changes");
        assertThat(history(lost)).isEqualTo(LOST);
    }

    @Test
    void aCursorFromBeforeTheUpgradeHasOnlyItsRecordAsProof() throws CommandException, IOException {
        shards = new FeedShards(1, Feature.CHANGE_FEED.level()).on();
        String old = write(0, 1);
        byte[] copy = shards.shard(0).snapshot();
        String lost = write(0, 1);
        shards.shard(0).load(copy);
        assertThat(List.of(old, lost)).map(this::history).containsExactly(CONTAINED, LOST);

        shards.level = FeatureLevel.NEWEST;
        String renewed = shards.page(old).cursor();
        write(0, 5);
        assertThat(List.of(old, lost)).map(this::history).containsExactly(CONTAINED, LOST);
        trimAll();
        assertThat(List.of(old, lost, renewed)).map(this::history).containsExactly(UNKNOWN, UNKNOWN, CONTAINED);
    }

    @Test
    void aShardThatTheClusterNoLongerHasEndsItsReaders() throws CommandException, IOException {
        shards.now();
        byte[] beforeSplit = shards.shard(0).snapshot();
        Runnable arrival = shards.beginMove("k", 0, 1);
        String unread = shards.now();
        arrival.run();
        String read = write(1, 1);
        shards.shard(0).load(beforeSplit);
        shards.all.remove(1);

        assertThat(shards.reply(read).errorMessage()).startsWith("COMPACTED shard 1 has lost changes");
        assertThat(shards.page(unread).untilMs()).isPositive();
        assertThat(List.of(read, unread)).map(this::history).containsExactly(LOST, CONTAINED);
    }

    @Test
    void aLostArrivalEndsTheProofAlthoughTheCursorIsBeforeIt() throws CommandException, IOException {
        shards.move("other", 0, 1);
        String cursor = write(0, 1);
        byte[] copy = shards.shard(1).snapshot();
        shards.move("k", 0, 1);
        shards.shard(1).load(copy);
        assertThat(history(cursor)).isEqualTo(LOST);
        learnSlots(1);

        assertThat(history(cursor)).isEqualTo(UNKNOWN);
        String later = shards.now();
        write(1, 1);
        trimAll();
        assertThat(history(later)).isEqualTo(CONTAINED);
    }

    private void learnSlots(int shard) {
        shards.shard(shard)
                .apply(SlotEntries.learn(shards.shard(0).log.ownership().owners(), shards.level));
    }

    @Test
    void aNewShardThatLosesItsWholeLogEndsTheProof() throws CommandException, IOException {
        byte[] empty = shards.shard(1).snapshot();
        String cursor = write(0, 1);
        shards.move("k", 0, 1);
        shards.shard(1).load(empty);
        assertThat(history(cursor)).isEqualTo(LOST);

        learnSlots(1);
        restart(1);
        assertThat(history(cursor)).isEqualTo(UNKNOWN);
        shards.feed("on restart");
        assertThat(List.of(cursor, shards.now())).map(this::history).containsExactly(UNKNOWN, CONTAINED);
    }

    @ParameterizedTest
    @CsvSource({"0, false", "10000, false", "10000, true"})
    void aMachineThatReturnsWithItsMemoryHasLostTheLaterCursors(long lostMs, boolean returnsClock) throws Exception {
        String kept = write(0, 3);
        byte[] copy = shards.shard(0).snapshot();
        long timeMs = shards.timeMs;
        shards.timeMs += lostMs;
        String lost = write(0, 2);

        shards.shard(0).resume(copy);
        shards.timeMs = returnsClock ? timeMs : timeMs + 30_000;
        for (int second = 0; second < 30; second++) {
            write(0, 1);
            shards.timeMs += 1_000;
        }
        trimAll();
        assertThat(List.of(kept, lost)).map(this::history).containsExactly(CONTAINED, LOST);
    }

    @Test
    void aReaderThatLagsLosesNothingWithTheChangesThatItHasNotRead() throws CommandException, IOException {
        for (int era = 0; era < 5; era++) {
            shards.timeMs += 10_000;
            write(0, 9);
        }
        shards.feed("on restart");
        List<String> cursors = new ArrayList<>(List.of(shards.now()));
        List<byte[]> copies = new ArrayList<>();
        for (int record = 0; record < 9; record++) {
            shards.timeMs += 4_000;
            write(0, 1);
            copies.add(shards.shard(0).snapshot());
        }
        while (cursors.size() <= copies.size()) {
            cursors.add(
                    shards.page(cursors.get(cursors.size() - 1) + " COUNT 1").cursor());
        }

        for (int kept = 1; kept <= copies.size(); kept++) {
            shards.shard(0).load(copies.get(kept - 1));
            write(0, 9);
            trimAll();
            for (int read = 0; read < cursors.size(); read++) {
                assertThat(history(cursors.get(read))).isEqualTo(read <= kept ? CONTAINED : LOST);
            }
        }
    }

    @Test
    void aMoveDuringTheQuestionIsNoLoss() throws CommandException {
        for (int step = 1; step < 8; step++) {
            shards = new FeedShards(2).on();
            shards.move("k", 0, 1);
            String cursor = write(1, 1);
            AtomicInteger repliesLeft = new AtomicInteger(step);
            shards.afterReply = shard -> {
                if (repliesLeft.decrementAndGet() == 0) {
                    shards.move("k", 1, 0);
                }
            };
            assertThat(history(cursor)).isEqualTo(CONTAINED);
            assertThat(repliesLeft).hasValueLessThanOrEqualTo(0);
        }
    }

    @Test
    void aServerThatHasMissedASplitAndItsMergeFindsTheShard() throws CommandException {
        shards.now();
        shards.move("k", 0, 1);
        String cursor = write(1, 1);
        shards.move("k", 1, 0);
        shards.feed("on restart");
        assertThat(history(cursor)).isEqualTo(CONTAINED);
    }

    @Test
    void onlyErasWithRecordsTakeRoomAndTheyCoverTwoDaysOfWrites() throws CommandException, IOException {
        String first = shards.now();
        for (int term = 0; term < 300; term++) {
            restart(0);
        }
        String second = write(0, 1);
        trimAll();
        assertThat(history(first)).isEqualTo(CONTAINED);

        for (long ms = 10_000; ms < 2 * FeedShards.DAY_MS; ms += 10_000) {
            shards.timeMs += 10_000;
            shards.shard(0).run("set k v");
        }
        restart(0);
        trimAll();
        assertThat(List.of(first, second)).map(this::history).containsExactly(UNKNOWN, CONTAINED);
    }

    @Test
    void thereIsNoProofForDamageOrWithoutALeader() throws CommandException {
        String cursor = shards.now();
        assertThat(List.of(cursor.substring(1), "", "0", "$"))
                .map(this::history)
                .containsOnly(UNKNOWN);
        shards.silent.add(0);
        assertThat(shards.history(cursor).errorMessage()).startsWith("TRYAGAIN");
    }
}
