package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Moves random data from one shard to another. {@code -Dsim.seeds=N} sets the number of runs. */
class KeyPartsTest {
    private static final SlotRange ALL = new SlotRange(0, KeySlot.SLOTS - 1, 1, 1);

    @Test
    void theCopyHasTheSnapshotOfTheSource() throws Exception {
        for (int seed = 0; seed < Integer.getInteger("sim.seeds", 8); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            LoneShard source = new LoneShard(0, (seed & 1) != 0);
            LoneShard target = new LoneShard(1, (seed & 2) != 0);
            for (int key = 0; key < 24; key++) {
                for (String command : commands(random, key)) {
                    assertThat(source.run(command).isError()).as(command).isFalse();
                }
            }
            source.timeMs += 500; // Half of the deadlines have passed.
            target.timeMs = source.timeMs;
            source.apply(CommandEncoder.time());
            byte[] before = source.data();

            source.apply(SlotEntries.detach(1, ALL));
            while (!target.hasSlots()) {
                source.apply(CommandEncoder.expire());
                target.apply(CommandEncoder.expire());
                target.receive(source, 1L << random.nextInt(16));
                assertOwnershipSurvivesASnapshot(target);
            }

            assertThat(target.data()).as("seed %d", seed).isEqualTo(before);
            assertThat(target.engine.nextDeadlineMs()).isLessThan(View.NO_DEADLINE);
            assertOwnershipSurvivesASnapshot(source);
        }
    }

    /** Returns commands that create a key. Its number selects the type. */
    private static List<String> commands(SplittableRandom random, int number) {
        String key = "key" + number;
        List<String> commands = new ArrayList<>();
        int rows = random.nextBoolean() ? 1 + random.nextInt(4) : random.nextInt(100, 200);
        for (int row = 1; row <= (number % 8 < 3 ? Math.min(rows, 3) : rows); row++) {
            String value = text(random);
            commands.add(
                    switch (number % 8) {
                        case 0 -> "set " + key + " " + value;
                        case 1 -> "setrange " + key + " " + offset(random) + " x" + value;
                        case 2 -> "setbit " + key + " " + 8L * offset(random) + " " + random.nextInt(2);
                        case 3 -> "rpush " + key + " " + value;
                        case 4 -> "sadd " + key + " " + value;
                        case 5 -> "zadd " + key + " " + random.nextInt(-9, 9) + " " + value;
                        case 6 -> "hset " + key + " f" + row + " " + value;
                        default -> "xadd " + key + " " + row + "-0 field " + value;
                    });
            if (number % 8 == 6 && random.nextBoolean()) {
                commands.add("hpexpire " + key + " " + random.nextInt(1, 1_000) + " fields 1 f" + row);
            }
        }
        if (number % 8 == 7) {
            commands.add("xgroup create " + key + " group 0");
            commands.add("xreadgroup group group reader count 2 streams " + key + " >");
            commands.add("xtrim " + key + " maxlen " + random.nextInt(rows + 1));
        }
        if (random.nextBoolean()) {
            commands.add("pexpire " + key + " " + random.nextInt(1, 1_000));
        }
        return commands;
    }

    /** Mostly near the end of a piece. */
    private static int offset(SplittableRandom random) {
        return Math.max(0, random.nextInt(5) * View.PIECE_BYTES + random.nextInt(-2, 2));
    }

    private static String text(SplittableRandom random) {
        return switch (random.nextInt(8)) {
            case 0, 1 -> "";
            case 2 -> "\0".repeat(random.nextInt(5_000));
            case 3 -> "x".repeat(random.nextInt(3_998, 4_003));
            default -> Long.toString(random.nextLong());
        };
    }

    private static void assertOwnershipSurvivesASnapshot(LoneShard shard) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        shard.log.freeze().writeTo(out);
        CommandLog loaded = new CommandLog(
                LongWork.IN_PLACE, Ownership.first(shard.log.ownership().shard(), 1));
        loaded.read(new ByteArrayInputStream(out.toByteArray())).run();
        assertThat(loaded.ownership()).isEqualTo(shard.log.ownership());
    }

    @Test
    void anyOwnershipIsReadAsItWasWritten() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        for (int run = 0; run < 200; run++) {
            SlotOwners owners = SlotOwners.founding(1 + random.nextInt(64));
            for (int left = random.nextInt(6); left > 0; left--) {
                owners = owners.with(range(random));
            }
            Ownership.BatchId id = new Ownership.BatchId(random.nextLong(), random.nextLong());
            KeyParts.Cursor next = new KeyParts.Cursor(random.nextLong(), random.nextLong());
            Ownership own = new Ownership(
                    random.nextInt(4_096),
                    owners,
                    random.nextLong(),
                    random.nextBoolean() ? new Ownership.Batch(id, range(random), random.nextLong()) : null,
                    random.nextBoolean() ? new Ownership.Arrival(id, next) : null);
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            SlotCodec.write(new DataOutputStream(out), own);
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(out.toByteArray()));
            assertThat(SlotCodec.ownership(in)).isEqualTo(own);
            assertThat(in.available()).isZero();
        }
    }

    private static SlotRange range(SplittableRandom random) {
        int first = random.nextInt(KeySlot.SLOTS);
        return new SlotRange(
                first, random.nextInt(first, KeySlot.SLOTS), random.nextInt(4_096), random.nextLong(1, 1L << 40));
    }
}
