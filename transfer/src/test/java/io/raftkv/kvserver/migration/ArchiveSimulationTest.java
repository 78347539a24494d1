package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.SimFailure;
import io.raftkv.transfer.archive.MemoryStore;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link ArchiveSimulation}, with the properties of {@code SplitSimulationTest}. */
@ExtendWith(QuietLog.class)
@Tag("simulation")
class ArchiveSimulationTest {
    @TempDir
    Path folder;

    @Test
    @Tag("full")
    void aRestoreToARandomTimeEqualsTheModel() {
        Long traced = Long.getLong("sim.seed");
        if (traced != null) {
            new ArchiveSimulation(traced, System.out).run(folder);
            return;
        }
        long first = Long.getLong("sim.first", 1);
        LongStream.range(first, first + Long.getLong("sim.seeds", 1)).forEach(this::run);
    }

    /** Seed 5 has no faults. The logs of the simulated servers keep only some entries by themselves. */
    @Test
    @Tag("full")
    void splitsAndNewBasesLeaveNoGap() {
        MemoryStore store = run(5).store;
        assertThat(store.catalog().spans()).hasSize(1);
        assertThat(store.files.keySet())
                .filteredOn(name -> name.startsWith("set-"))
                .hasSizeGreaterThan(1);
    }

    private ArchiveSimulation run(long seed) {
        try {
            return new ArchiveSimulation(seed, null).run(folder);
        } catch (SimFailure | RuntimeException e) {
            throw new SimFailure("-Dsim.seed=" + seed + " repeats this: " + e.getMessage(), e);
        }
    }
}
