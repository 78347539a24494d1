package io.raftkv.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Real servers with short election time-outs, by id, each with one replica of {@link #GROUP}. */
final class TestCluster implements AutoCloseable {
    static final long GROUP = 5;

    private static final RaftOptions QUICK = new RaftOptions().with(o -> {
        o.heartbeatMs = 50;
        o.electionMinMs = 400;
        o.electionMaxMs = 800;
    });

    private final Path folder;
    final Map<Long, RaftServer> servers = new TreeMap<>();
    final Map<Long, RaftGroup> groups = new TreeMap<>();
    final Map<Long, Sum> sums = new TreeMap<>();

    TestCluster(Path folder) {
        this.folder = folder;
    }

    Path folderOf(long id) {
        return folder.resolve("server-" + id);
    }

    /** Starts a server without replicas and exchanges the addresses of all servers. */
    RaftServer start(long id, long... peers) throws IOException {
        RaftServerBuilder builder = RaftServer.builder()
                .clusterId("test")
                .dataFolder(folderOf(id))
                .serverId(id)
                .listen("127.0.0.1:0")
                .options(QUICK);
        for (long peer : peers) {
            builder.peer(peer, "127.0.0.1:" + peer);
        }
        RaftServer server = builder.start();
        servers.put(id, server);
        sums.put(id, new Sum());
        servers.forEach((one, from) -> servers.values().forEach(to -> to.peer(one, "127.0.0.1:" + from.port())));
        return server;
    }

    RaftGroup open(long id) throws IOException {
        groups.put(id, servers.get(id).openGroup(GROUP, sums.get(id)));
        return groups.get(id);
    }

    void stop(long id) throws IOException {
        groups.remove(id);
        servers.remove(id).close();
    }

    RaftGroup leader() {
        return until(() ->
                groups.values().stream().filter(RaftGroup::isLeader).findFirst().orElse(null));
    }

    /** Adds 1 at least once: repeats an addition whose outcome is unknown. */
    void add() {
        until(() -> {
            try {
                return get(leader().propose(Sum.add(1)));
            } catch (CompletionException again) {
                assertThat(again).hasCauseInstanceOf(RaftException.class);
                return null;
            }
        });
    }

    static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture()
                .orTimeout(Patience.LIMIT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    static <T> T until(Callable<T> value) {
        CompletableFuture<T> found = new CompletableFuture<>();
        await().until(() -> {
            T now = value.call();
            return now != null && !Boolean.FALSE.equals(now) && found.complete(now);
        });
        return found.join();
    }

    void damage(long id) throws IOException {
        flipAByte(folderOf(id).resolve("log"));
    }

    /** Changes a byte in the middle of the first log file, in an acknowledged record. */
    static void flipAByte(Path log) throws IOException {
        Path file;
        try (Stream<Path> files = Files.list(log)) {
            file = files.filter(path -> path.toString().endsWith(".wal"))
                    .sorted()
                    .findFirst()
                    .orElseThrow();
        }
        byte[] bytes = Files.readAllBytes(file);
        int end = bytes.length;
        while (bytes[end - 1] == 0) {
            end--;
        }
        bytes[end / 2] ^= 1;
        Files.write(file, bytes);
    }

    @Override
    public void close() throws IOException {
        for (RaftServer server : servers.values()) {
            server.close();
        }
    }
}
