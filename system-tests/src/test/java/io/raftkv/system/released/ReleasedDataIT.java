package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.Registration;
import io.raftkv.callback.ServiceClient;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Plan;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.Run;
import io.raftkv.system.released.SmallCluster.Kind;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens what each release has stored, and compares it with what the release itself has read from it. */
class ReleasedDataIT {
    @TempDir
    Path folder;

    private static final Kind QUICK = new Kind("rocksdb", "together");

    /** These have both engines and both layouts. */
    private static final List<Kind> MAIN = List.of(QUICK, new Kind("memory", "spread"));

    static Stream<Arguments> mainClusters() {
        return clusters(MAIN);
    }

    static Stream<Arguments> otherClusters() {
        return clusters(Kind.ALL.stream().filter(kind -> !MAIN.contains(kind)).toList());
    }

    private static Stream<Arguments> clusters(List<Kind> kinds) {
        return Releases.commits().stream().flatMap(commit -> kinds.stream()
                .filter(kind -> !(kind.equals(QUICK) && commit.equals(Releases.newest())))
                .map(kind -> Arguments.of(commit, kind)));
    }

    @Test
    void theDataFoldersOfTheNewestReleaseOpen() throws Exception {
        dataFoldersOpenWholeAndAcceptWrites(Releases.newest(), QUICK);
    }

    @ParameterizedTest
    @MethodSource("otherClusters")
    @Tag("full")
    @Tag("soak")
    void theOtherLayoutOfEachEngineOpens(String commit, Kind kind) throws Exception {
        dataFoldersOpenWholeAndAcceptWrites(commit, kind);
    }

    @ParameterizedTest
    @MethodSource("mainClusters")
    @Tag("full")
    void dataFoldersOpenWholeAndAcceptWrites(String commit, Kind kind) throws Exception {
        Path released = unpack(commit, kind.toString());
        try (SmallCluster cluster = new SmallCluster(Build.PRESENT, released, kind)) {
            cluster.start();
            assertHasLines(released.resolve("state.txt"), Contents.state(cluster, commit));
            assertHasLines(released.resolve("data.txt"), Contents.data(cluster, commit));
            try (Connection server = cluster.connect(cluster.serverPort);
                    Connection coordinator = cluster.connect(cluster.coordinatorPort)) {
                for (String tag : SampleData.TAGS) {
                    assertThat(server.call("FCALL add 1 " + tag + "early:fcall").asLong())
                            .isEqualTo(6);
                }
                coordinator.call("SETSLOT early 3 next FENCE 2 6");
                cluster.assertHealthy();
                if (Releases.level(commit) == 4) {
                    assertRecipesAreRefused(cluster);
                }
                if (Releases.level(commit) >= 4) {
                    assertSpareHasItsZone(coordinator, Files.readString(released.resolve("address")));
                }
            }
        }
    }

    private static void assertRecipesAreRefused(SmallCluster cluster) {
        try (ServiceClient client =
                ServiceClient.connect(ClientConfig.of(cluster.coordinator()).withService("jobs"))) {
            Registration member = client.register("a:1");
            List<ThrowingCallable> recipes = List.of(
                    () -> client.every("job", Duration.ofSeconds(1), token -> {}),
                    () -> client.acquire("permits", 2),
                    () -> member.update("data"));
            assertThat(recipes).allSatisfy(recipe -> assertThatThrownBy(recipe)
                    .isInstanceOf(CoordinatorException.class)
                    .hasMessageContaining("level 5"));
            assertThat(client.watchMembers().get()).containsExactly("a:1");
        }
    }

    /** The coordinator lists a server that is down only if it belongs to a group. */
    private static void assertSpareHasItsZone(Connection coordinator, String running) throws Exception {
        List<String> others =
                new ArrayList<>(coordinator.call("SERVER.LIST").asMap().keySet());
        others.remove(running);
        coordinator.call("JOIN 2 " + others.get(0) + " FORCE");
        assertThat(Plan.of(coordinator.call("PLAN")).servers())
                .filteredOn(server -> server.gid() == 2)
                .extracting(Plan.Server::zone)
                .containsExactly(SampleData.ZONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    @Tag("full")
    @Tag("soak")
    void anUpgradedClusterSplitsAndMerges(String engine) throws Exception {
        String commit = Releases.commits().get(0); // Its level has no splits.
        Kind kind = new Kind(engine, "spread");
        Path released = unpack(commit, kind.toString());
        try (SmallCluster cluster = new SmallCluster(Build.PRESENT, released, kind)) {
            cluster.start();
            try (Connection coordinator = cluster.connect(cluster.coordinatorPort)) {
                assertThat(coordinator.ask("SHARD.SPLIT 0 100").errorMessage()).contains("level");
                await().untilAsserted(() -> assertThat(coordinator.ask("UPGRADE.FINISH"))
                        .isEqualTo(RespValue.integer(FeatureLevel.NEWEST)));
                for (String change : List.of("split 0 --at 100", "split 2 --at 4000", "merge 1 3")) {
                    assertSucceeds(("ctl --coordinators " + cluster.coordinator() + " " + change).split(" "));
                }
            }

            assertHasLines(released.resolve("data.txt"), Contents.data(cluster, commit));
            assertThat(Contents.state(cluster, commit).stream().filter(line -> line.contains("RKV.ONCE")))
                    .as("the results that released sessions have kept")
                    .isNotEmpty()
                    .isSubsetOf(Files.readAllLines(released.resolve("state.txt")));
            cluster.assertHealthy();
        }
    }

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    @Tag("full")
    void aBackupIsRestoredWhole(String commit) throws Exception {
        String backup = unpack(commit, "backup").toString();
        Path expected = unpack(commit, Kind.DEFAULT.toString()).resolve("data.txt");
        try (SmallCluster cluster = new SmallCluster(Build.PRESENT, folder.resolve("new"), Kind.DEFAULT)) {
            cluster.start();
            assertSucceeds("backup", "verify", backup);
            assertSucceeds("restore", "--coordinators", cluster.coordinator(), backup);
            assertHasLines(expected, Contents.data(cluster, commit));
            if (Releases.level(commit) >= 4) { // Earlier backups have only data.
                assertHasLines(Releases.file(commit, "restored.txt"), Contents.restored(cluster, commit));
            }
        }
    }

    @ParameterizedTest
    @MethodSource(Releases.EACH)
    @ValueSource(strings = Releases.FIRST)
    @Tag("full")
    void foldersOfTheLibraryOpenWhole(String commit) throws Exception {
        int last = JournalProgram.COMMANDS;
        String text =
                IntStream.rangeClosed(1, last).mapToObj(number -> number + " ").collect(Collectors.joining());
        List<Integer> ports =
                Stream.generate(FreePorts::next).limit(JournalProgram.SERVERS).toList();
        try (JournalProgram program = new JournalProgram(unpack(commit, "library"), ports)) {
            assertThat(((SessionReply) program.append(last)).result())
                    .as("the reply that the session has kept")
                    .isEqualTo(Bytes.utf8("length " + text.length()));
            program.append(last + 1);
            await().untilAsserted(() -> assertThat(program.journals)
                    .extracting(journal -> journal.text)
                    .containsOnly(text + (last + 1) + " "));
            assertThat(program.groups)
                    .allSatisfy(group ->
                            assertThat(group.status().configuration().voters()).hasSize(JournalProgram.SERVERS));
        }
    }

    private Path unpack(String commit, String name) throws IOException {
        return Zip.unpack(Releases.file(commit, name + ".zip"), folder.resolve(name));
    }

    private static void assertHasLines(Path expected, List<String> actual) throws IOException {
        assertThat(expected).isNotEmptyFile().hasContent(String.join("\n", actual));
    }

    private static void assertSucceeds(String... arguments) {
        Run result = Run.with("", arguments);
        assertThat(result.code()).as(result.err()).isZero();
    }
}
