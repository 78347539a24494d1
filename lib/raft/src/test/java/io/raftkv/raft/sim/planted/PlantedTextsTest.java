package io.raftkv.raft.sim.planted;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** The quick check of the planted bugs. {@link PlantedBugsTest} also compiles them, and searches for them. */
class PlantedTextsTest {
    @Test
    void allTextsMatchTheSources() throws IOException {
        assertThat(PlantedBug.all()).isNotEmpty().allSatisfy(bug -> assertThat(bug.sources())
                .isNotEmpty());
    }
}
