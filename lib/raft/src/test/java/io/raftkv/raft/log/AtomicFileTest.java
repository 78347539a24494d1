package io.raftkv.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class AtomicFileTest {
    private static final Bytes OLD = Bytes.utf8("old\n");
    private static final Bytes NEW = Bytes.utf8("the new text\n");

    private final SimDisk disk = new SimDisk(1);

    @Test
    void readsWhatWasWrittenLast() throws IOException {
        AtomicFile file = new AtomicFile(disk, "text");
        assertThat(file.read()).isEmpty();
        file.write(NEW);
        file.write(OLD);
        assertThat(file.read()).contains(OLD);
        assertThat(disk.durableContent("text"))
                .isEqualTo(Bytes.utf8("old\ncrc fefa5677\n").toArray());
    }

    @Test
    void aPowerFailureLeavesTheOldOrTheNewFile() throws IOException {
        for (int stop = 1; stop <= 6; stop++) {
            SimDisk failing = new SimDisk(stop);
            AtomicFile file = new AtomicFile(failing, "text");
            file.write(OLD);
            failing.stopAt(failing.operations() + stop);
            try {
                file.write(NEW);
            } catch (SimDisk.PowerLost expected) {
                assertThat(failing.hasStopped()).isTrue();
            }
            failing.crash();
            assertThat(file.read().orElseThrow()).isIn(OLD, NEW);
        }
    }

    @Test
    void everyFlippedBitIsDetected() throws IOException {
        AtomicFile file = new AtomicFile(disk, "text");
        file.write(OLD);
        byte[] good = disk.durableContent("text");
        for (int bit = 0; bit < 8 * good.length; bit++) {
            byte[] bad = good.clone();
            bad[bit / 8] ^= (byte) (1 << bit % 8);
            disk.put("text", bad);
            assertThatThrownBy(file::read).as("bit %d", bit).isInstanceOf(LogException.class);
        }
    }
}
