package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.StorageEngine;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvClientConfig;
import io.raftkv.kvclient.WatchOptions;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.transfer.file.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a server that returns from an older copy of its folder says about the cursors that it has issued. */
@Timeout(300)
@Tag("full")
class FeedRollbackTest {

    private static final String FEED_ON = "RKV.FEED ON MAXBYTES " + FeedSettings.MIN_BYTES;

    @TempDir
    Path root;

    private TestCluster cluster;
    private StorageEngine engine;
    private KvClient client;

    @AfterEach
    void stop() {
        client.close();
        cluster.stop(0);
    }

    private void start() throws IOException {
        cluster.start(0, cluster.config(0, engine));
        client = KvClient.connect(
                KvClientConfig.of(cluster.address(0).toString()).withRequestTimeoutMs(60_000));
    }

    private Path backUp(String name) throws IOException {
        stop();
        copy(cluster.folder(0), root.resolve(name));
        start();
        return root.resolve(name);
    }

    private void rollBackTo(Path copy) throws IOException {
        stop();
        Folders.delete(cluster.folder(0));
        copy(copy, cluster.folder(0));
        start();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    private void call(String line) {
        assertThat(client.command(line.split(" ")).isError()).as(line).isFalse();
    }

    private String cursorAfter(String line) {
        call(line);
        return client.changes(WatchOptions.fromNow()).cursor();
    }

    private void overrunTheFeed() {
        String value = "v".repeat(4_000);
        client.command("EVAL", "for i = 1, 200 do redis.call('SET', KEYS[1], ARGV[1]) end", "1", "k", value);
    }

    private String history(String cursor) {
        return client.command("RKV.FEED", "HISTORY", cursor).asText();
    }

    @ParameterizedTest
    @EnumSource(StorageEngine.class)
    void onlyTheCursorsOfLostChangesAreLost(StorageEngine chosen) throws Exception {
        engine = chosen;
        cluster = FixedShards.cluster(root, 1, 2).set("coordinator", List.of(TestCluster.freeAddress()));
        start();
        Path withoutFeed = backUp("without-feed");
        call(FEED_ON);
        String kept = cursorAfter("SET k kept");
        Path withFeed = backUp("with-feed");
        String lost = cursorAfter("SET k lost");
        overrunTheFeed();
        assertThat(client.command("RKV.CHANGES", lost).errorMessage()).contains("the cursor is older");
        assertThat(List.of(kept, lost, "x")).map(this::history).containsExactly("CONTAINED", "CONTAINED", "UNKNOWN");

        rollBackTo(withFeed);
        overrunTheFeed();
        assertThat(List.of(kept, lost)).map(this::history).containsExactly("CONTAINED", "LOST");
        assertThat(client.command("RKV.CHANGES", lost).errorMessage()).contains("has lost changes");

        rollBackTo(withoutFeed);
        assertThat(history(kept)).isEqualTo("LOST");
        call(FEED_ON);
        String later = cursorAfter("SET k later");
        overrunTheFeed();
        assertThat(List.of(kept, later)).map(this::history).containsExactly("LOST", "CONTAINED");
    }
}
