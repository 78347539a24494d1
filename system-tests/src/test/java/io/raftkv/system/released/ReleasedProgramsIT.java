package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that scripts and programs that were written against a release work with the present build. */
@Tag("full")
class ReleasedProgramsIT {
    @TempDir
    Path folder;

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void theCommandLineHasAllFlags(String commit) throws Exception {
        Set<String> present = Interfaces.ofPrograms(
                Build.PRESENT, arguments -> Run.with("", arguments).out());
        assertHasAll(commit, "flags.txt", present);
    }

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    void serversHaveAllCommandsAndRoutesAndServeReleasedClients(String commit) throws Exception {
        try (SmallCluster cluster = new SmallCluster(Build.PRESENT, folder.resolve("new"), SmallCluster.Kind.DEFAULT)) {
            cluster.start();
            assertThat(Jars.run(commit, ClientProgram.class, cluster.coordinator())
                            .lines()
                            .filter(line -> line.startsWith("> ")))
                    .containsExactly(
                            "> append: 6",
                            "> get: hello!",
                            "> increment: 5",
                            "> script: 6",
                            "> scan: [{a}text, {b}number]",
                            "> delete: true",
                            "> exists: false",
                            "> second: 10.0.0.1:9000 joined at 0",
                            "> first: leads",
                            "> second: is not elected",
                            "> slots: [null, text]",
                            "> alive: [10.0.0.1:9000]",
                            "> second: [10.0.0.1:9000 left, leader of epoch 1 failed]",
                            "> second: leads",
                            "> groups: [1]",
                            "> servers: 1",
                            "> genesis records: 2",
                            "> has a leader: true");
            if (Releases.level(commit) >= 4) {
                assertThat(Jars.run(commit, RecipeProgram.class, cluster.coordinator())
                                .lines()
                                .filter(line -> line.startsWith("> ")))
                        .containsExactly(
                                "> a held lock is free: false",
                                "> the token rises: true",
                                "> the successor leads: true",
                                "> members: [10.0.0.2:9000]");
            }
            // A server reports that it is ready a moment after it serves.
            await().untilAsserted(() -> assertHasAll(commit, "servers.txt", Interfaces.ofServers(cluster)));
            String[] changes = {cluster.coordinator(), "SHARD.SPLIT 0 100", "SHARD.SPLIT 2 4000", "SHARD.MERGE 1 3"};
            assertThat(Jars.run(commit, SplitProgram.class, changes).lines().filter(line -> line.startsWith("> ")))
                    .hasSize(3)
                    .allMatch(line -> line.endsWith(": 100 keys"));
            cluster.assertHealthy();
        }
    }

    private static void assertHasAll(String commit, String file, Set<String> present) throws IOException {
        List<String> released = Files.readAllLines(Releases.file(commit, file));
        assertThat(released).isNotEmpty();
        assertThat(released.stream().filter(line -> !present.contains(line)))
                .as("what %s has, and this build lacks", commit)
                .isEmpty();
    }
}
