package io.raftkv.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server restarts with a heap that is much smaller than its log. */
@Tag("full")
class SmallHeapRestartTest {
    private static final int GROUPS = 4;
    private static final int COMMANDS = 1_500;
    private static final int COMMAND_BYTES = 16 << 10;
    private static final String HEAP = "-Xmx24m";

    @TempDir
    Path folder;

    /** Disables snapshots, so that the log keeps all entries. */
    private static RaftServer start(Path folder) throws IOException {
        return RaftServer.builder()
                .clusterId("test")
                .dataFolder(folder)
                .options(new RaftOptions().with(o -> o.snapshotThresholdBytes = 1L << 40))
                .start();
    }

    private static <T> T get(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(30, TimeUnit.SECONDS);
    }

    /** Opens the folder and prints the sum of each group. */
    public static final class Restarted {
        private Restarted() {}

        public static void main(String[] args) throws Exception {
            try (RaftServer server = start(Path.of(args[0]))) {
                List<RaftGroup> groups = new ArrayList<>();
                List<Sum> sums = new ArrayList<>();
                for (int id = 1; id <= GROUPS; id++) {
                    sums.add(new Sum());
                    groups.add(server.openGroup(id, sums.get(id - 1)));
                }
                for (int i = 0; i < GROUPS; i++) {
                    await().atMost(Duration.ofMinutes(2)).until(groups.get(i)::isLeader);
                    System.out.println(get(groups.get(i).read(sums.get(i)::sum)));
                }
            }
        }
    }

    @Test
    void aLogOfFourTimesTheHeapIsRecoveredAndApplied() throws Exception {
        try (RaftServer server = start(folder)) {
            List<CompletionStage<?>> written = new ArrayList<>();
            Bytes one = Bytes.utf8("0".repeat(COMMAND_BYTES - 1) + "1");
            for (int id = 1; id <= GROUPS; id++) {
                RaftGroup group = server.openGroup(id, new Sum());
                await().until(group::isLeader);
                for (int i = 0; i < COMMANDS; i++) {
                    written.add(group.propose(one));
                    if (written.size() == 100) {
                        for (CompletionStage<?> command : written) {
                            get(command);
                        }
                        written.clear();
                    }
                }
            }
            for (CompletionStage<?> command : written) {
                get(command);
            }
        }
        Process restarted = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        HEAP,
                        "-XX:+UseSerialGC",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Restarted.class.getName(),
                        folder.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        List<String> printed = restarted.inputReader().lines().toList();
        assertThat(restarted.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(printed)
                .filteredOn(line -> line.matches("\\d+"))
                .containsOnly("" + COMMANDS)
                .hasSize(GROUPS);
    }
}
