package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Runs a node and the programs that follow its changes: {@code raftkv changes}, an archiver, and a mirror to a second node. All keep their state
 * in one folder, and continue what they find there.
 */
final class FollowedNode implements AutoCloseable {
    /** No part of a record may expire. */
    private static final String CENTURY = "36500d";

    final NodeProcess source;
    final NodeProcess target;
    final Path archive;
    final Path changes;

    private final Build build;
    private final Path folder;
    private final Map<String, Process> followers = new LinkedHashMap<>();
    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));

    FollowedNode(Build build, Path folder) throws IOException {
        this.build = build;
        this.folder = Files.createDirectories(folder);
        source = new NodeProcess(folder.resolve("source"));
        target = new NodeProcess(folder.resolve("target"));
        archive = folder.resolve("archive");
        changes = folder.resolve("changes.jsonl");
    }

    /** Starts both nodes with new keys, because a record has no private key. */
    void startNodes() throws IOException {
        Path key = folder.resolveSibling("cluster.key");
        Run made = Run.with("", "node", "key", key.toString(), "--dir", folder.toString());
        assertThat(made.code()).as(made.err()).isZero();
        source.launch(build, "--key-file", key, "--user", "app", "on", ">secret", "~*", "+@read");
        target.launch(build, "--key-file", key);
        source.awaitStart();
        target.awaitStart();
    }

    void startFollowers() {
        follow(
                "changes",
                source.config(),
                "--from=oldest",
                "--cursor-file=" + folder.resolve("cursor"),
                "--append=" + changes);
        follow("mirror", source.config(), "--plain", "--to=redis://127.0.0.1:" + target.plainPort);
        follow(
                "backup",
                source.config(),
                "--follow",
                "--interval=500ms",
                "--snapshot-every=" + CENTURY,
                "--retain=" + CENTURY,
                archive.toString());
    }

    private void follow(String... arguments) {
        followers.put(arguments[0], build.start(log(arguments[0]), JavaOptions.ofThisTest(), arguments));
    }

    /** Returns the file with the messages of a follower. */
    Path log(String command) {
        return folder.resolveSibling(command + ".log");
    }

    /** Waits until the archive and the mirror have the present, and {@link #changes} has so many lines. Returns that cluster time in ms. */
    long awaitFollowers(int lines) throws Exception {
        try (Connection server = connect(source.plainPort)) {
            long nowMs = server.call("RKV.FEED STATUS").asMap().get("time").asLong();
            Processes.patiently().failFast(this::assertHealthy).untilAsserted(() -> {
                assertThat(server.call("RKV.FEED STATUS")
                                .asMap()
                                .get("bookmarks")
                                .asList(RespValue::asList))
                        .filteredOn(bookmark -> bookmark.get(2).asLong() > nowMs)
                        .extracting(bookmark -> bookmark.get(0).asText())
                        .contains("archive:" + archive, "mirror:127.0.0.1:" + target.plainPort);
                assertThat(Files.readAllLines(changes)).hasSize(lines);
            });
            return nowMs;
        }
    }

    void assertHealthy() throws IOException {
        source.assertHealthy();
        target.assertHealthy();
        for (var follower : followers.entrySet()) {
            assertThat(follower.getValue().isAlive())
                    .withFailMessage("%s has ended:%n%s", follower.getKey(), Files.readString(log(follower.getKey())))
                    .isTrue();
        }
    }

    void killFollowers() {
        followers.values().forEach(process -> process.destroyForcibly().onExit().join());
        followers.clear();
    }

    Connection connect(int port) throws Exception {
        return new Connection(loops, port);
    }

    /** Connects to the source as a server of its cluster. */
    Connection connectAsPeer() throws Exception {
        PeerKey key = PeerKey.open(folder.resolve("source/keys/peers.pem"));
        return new Connection(loops, source.clusterPort, RespClient.Options.DEFAULT.withTls(key.client()));
    }

    /** Ends all processes as a crash does. */
    @Override
    public void close() {
        source.close();
        target.close();
        killFollowers();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
