package io.raftkv.raft.rollback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.log.LogException;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.transport.BootMessage.BootEpoch;
import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.api.Test;

/** The file `boots` and its content. */
class BootHistoryTest {
    private final SimDisk disk = new SimDisk(1);

    private static byte[] golden() throws IOException {
        try (InputStream in = BootHistoryTest.class.getResourceAsStream("/golden/v1/boots")) {
            return in.readAllBytes();
        }
    }

    private static BootHistory sample() {
        return BootHistory.empty(0xf1)
                .startBoot(0xa1)
                .startEpoch()
                .startEpoch()
                .forget(new BootEpoch(0x4_000000a2L, 9))
                .startBoot(0xa5)
                .see(2, new BootHistory.Seen(0xf2, new BootEpoch(0x3_000000b1L, 7)));
    }

    @Test
    void readsTheGoldenFileAndWritesTheSame() throws IOException {
        disk.put(BootHistory.FILE, golden());
        assertThat(BootHistory.read(disk)).contains(sample());

        sample().write(disk);
        assertThat(disk.durableContent(BootHistory.FILE)).isEqualTo(golden());
    }

    @Test
    void everyFlippedBitIsDetected() throws IOException {
        byte[] good = golden();
        for (int bit = 0; bit < 8 * good.length; bit++) {
            byte[] bad = good.clone();
            bad[bit / 8] ^= (byte) (1 << bit % 8);
            disk.put(BootHistory.FILE, bad);
            assertThatThrownBy(() -> BootHistory.read(disk))
                    .as("bit %d", bit)
                    .isInstanceOfSatisfying(LogException.class, damage -> assertThat(damage.isDamage())
                            .isTrue());
        }
    }

    @Test
    void aPowerFailureLeavesTheOldOrTheNewFile() throws IOException {
        BootHistory next = sample().startBoot(0xa6);
        for (int stop = 1; stop <= 6; stop++) {
            SimDisk failing = new SimDisk(stop);
            sample().write(failing);
            failing.stopAt(failing.operations() + stop);
            try {
                next.write(failing);
            } catch (SimDisk.PowerLost expected) {
                assertThat(failing.hasStopped()).isTrue();
            }
            failing.crash();
            assertThat(BootHistory.read(failing).orElseThrow()).isIn(sample(), next);
        }
    }

    @Test
    void containsTheEpochsOfEachBoot() {
        BootHistory history = BootHistory.empty(1)
                .startBoot(0xa1)
                .startEpoch()
                .startBoot(0xa2)
                .startEpoch();
        assertThat(history.previous()).isEqualTo(new BootEpoch(0x1_000000a1L, 2));
        assertThat(history.current()).isEqualTo(new BootEpoch(0x2_000000a2L, 2));
        assertThat(history.contains(new BootEpoch(0x1_000000a1L, 2))).isTrue();
        assertThat(history.contains(new BootEpoch(0x1_000000a1L, 3))).isFalse();
        assertThat(history.contains(new BootEpoch(0x2_000000a2L, 1))).isTrue();
        assertThat(history.contains(new BootEpoch(0x2_000000a3L, 1)))
                .as("epoch of another copy")
                .isFalse();
        assertThat(history.contains(new BootEpoch(0x3_000000a3L, 1))).isFalse();
    }

    /** The recovery from a lost boot covers all earlier ones. */
    @Test
    void containsForgottenBoots() {
        BootHistory history = BootHistory.empty(1).startBoot(0xa1).forget(new BootEpoch(0x5_000000a5L, 3));
        assertThat(history.contains(new BootEpoch(0x5_000000a5L, 3))).isTrue();
        assertThat(history.contains(new BootEpoch(0x4_000000a4L, 7))).isTrue();
        assertThat(history.contains(new BootEpoch(0x6_000000a6L, 1))).isFalse();
        assertThat(history.startBoot(0xa7).current()).isEqualTo(new BootEpoch(0x6_000000a7L, 1));
    }
}
