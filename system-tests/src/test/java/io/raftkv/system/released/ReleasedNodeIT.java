package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.overview.Json;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Continues a {@link FollowedNode} of each release. It has crashed with two open transactions in its shared database, and with followers that lag.
 * Keys with the tag {@code b} are in shard 0, and those with {@code a} in shard 1.
 */
@Tag("full")
class ReleasedNodeIT {
    private static final String FILE = "node.zip";

    /** Has a time that the recorded archive covers, in ms since 1970. */
    private static final String MOMENT = "moment";

    /** After this time, a node ends an open transaction. */
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    /** The keys until the {@link #MOMENT}. Each key is written once, and has the value 1. */
    private static final List<String> FOLLOWED = List.of("{a}copied", "{b}copied", "{a}followed", "{b}followed");

    private static final List<String> ALL = Stream.concat(
                    FOLLOWED.stream(),
                    Stream.of("{a}missed", "{b}missed", "{a}committed", "{b}committed", "{a}new", "{b}new"))
            .toList();

    @TempDir
    Path folder;

    static Stream<String> releases() {
        return Releases.commits().stream().filter(commit -> Releases.level(commit) >= 5);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void theNodeEndsItsTransactionsAndItsFollowersContinue(String commit) throws Exception {
        Path state = Zip.unpack(Releases.file(commit, FILE), folder.resolve("state"));
        try (FollowedNode node = new FollowedNode(Build.PRESENT, state)) {
            assertThat(run("backup", "verify", node.archive.toString())).startsWith("sound: the archive");
            node.startNodes();
            node.startFollowers();
            try (Connection source = node.connect(node.source.plainPort);
                    Connection target = node.connect(node.target.plainPort)) {
                assertThat(source.call("MGET {b}committed {b}undecided").asList())
                        .containsExactly(RespValue.bulk("1"), RespValue.nil());
                source.call("MSET {a}new 1 {b}new 1");
                long nowMs = node.awaitFollowers(ALL.size());
                node.killFollowers();

                assertHas(source, ALL);
                assertHas(target, ALL);
                assertThat(node.log("mirror")).content().doesNotContain("copying");
                assertThat(Files.readAllLines(node.changes))
                        .map(ReleasedNodeIT::keyOf)
                        .containsExactlyInAnyOrderElementsOf(ALL);
                assertThat((List<?>) Json.parse(run("backup", "list", "--output=json", node.archive.toString())))
                        .as("the spans of an archive without a gap")
                        .hasSize(1);
                assertThat(run("backup", "verify", "--replay", node.archive.toString()))
                        .contains("replayed: " + ALL.size() + " keys");
                assertThat(node.log("backup")).content().doesNotContain("backup verify");
                assertRestores(node, source, Long.parseLong(Files.readString(state.resolve(MOMENT))), FOLLOWED);
                assertRestores(node, source, nowMs, ALL);
                source.call("AUTH app later"); // The unchanged option --user has not replaced the user.
            }
            node.assertHealthy();
        }
    }

    private static void assertRestores(FollowedNode node, Connection source, long timeMs, List<String> keys)
            throws Exception {
        source.call("FLUSHDB");
        run("restore", node.source.config(), "--at=" + Instant.ofEpochMilli(timeMs), node.archive.toString());
        assertHas(source, keys);
    }

    private static void assertHas(Connection server, List<String> keys) throws Exception {
        assertThat(server.call("KEYS {*").asList(RespValue::asText)).containsExactlyInAnyOrderElementsOf(keys);
        assertThat(server.call("MGET " + String.join(" ", keys)).asList(RespValue::asText))
                .containsOnly("1");
    }

    private static String keyOf(String change) throws IOException {
        return (String) ((Map<?, ?>) Json.parse(change)).get("key");
    }

    private static String run(String... arguments) {
        Run result = Run.with("", arguments);
        assertThat(result.code()).as(result.err()).isZero();
        return result.out();
    }

    @Test
    @EnabledIfSystemProperty(named = "record", matches = ".+")
    void record() throws Exception {
        String commit = System.getProperty("record");
        Build release = Build.of(commit);
        Path state = folder.resolve("state");
        try (FollowedNode node = new FollowedNode(release, state)) {
            node.startNodes();
            release.run("ctl", node.source.config(), "database", "share", "0");
            try (Connection source = node.connect(node.source.plainPort)) {
                source.call("RKV.FEED ON MAXAGE " + FeedSettings.MAX_AGE_MS);
                source.call("ACL SETUSER app >later");
                source.call("MSET {a}copied 1 {b}copied 1");
                node.startFollowers();
                node.awaitFollowers(2);
                source.call("MSET {a}followed 1 {b}followed 1");
                Files.writeString(state.resolve(MOMENT), Long.toString(node.awaitFollowers(FOLLOWED.size())));
                node.killFollowers();
                source.call("MSET {a}missed 1 {b}missed 1");
            }
            crashWithOpenTransactions(node);
        }
        try (Stream<Path> files = Files.walk(state)) {
            for (Path file : files.toList()) {
                if (state.relativize(file).toString().matches("\\w+(\\.log|/keys/.+)")) {
                    Files.delete(file);
                }
            }
        }
        Zip.pack(state, Releases.file(commit, FILE));
    }

    /** Acts as the server of a client. Shard 0 locks a key for each of two transactions, and shard 1 commits the first one. */
    private static void crashWithOpenTransactions(FollowedNode node) throws Exception {
        try (Connection server = node.connectAsPeer()) {
            String locks = server.call("RKV.SESSION OPEN {b}").asText();
            String committed = server.call("RKV.SESSION OPEN {a}").asText();
            String undecided = server.call("RKV.SESSION OPEN {a}").asText();
            long begin = System.nanoTime();
            increment(server, 0, locks, 1, committed, "{b}committed");
            increment(server, 0, locks, 2, undecided, "{b}undecided");
            increment(server, 1, committed, 1, committed, "{a}committed");
            node.source.close();
            assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(PATIENCE);
        }
    }

    /** Sends a part that increments a key, see {@code AcrossWork}. The first command of the session {@code home} commits it. */
    private static void increment(Connection server, int shard, String session, int sequence, String home, String key)
            throws Exception {
        String terms = "%s 1 %d 0 0 2 0 1".formatted(home.replace('-', ' '), PATIENCE.toMillis());
        String part = "RKV.FORWARD %d PART %s %d 0 0 %s 0 0 2 incr %s".formatted(shard, session, sequence, terms, key);
        assertThat(server.call(part).asText()).isEqualTo("*1\r\n:1\r\n");
    }
}
