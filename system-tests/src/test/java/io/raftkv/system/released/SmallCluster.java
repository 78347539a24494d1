package io.raftkv.system.released;

import static io.raftkv.system.harness.Processes.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.ShardMap;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ThrowingRunnable;

/**
 * Runs one coordinator and one KV server with two founding shards as processes. The folder contains their data folders, and the address that
 * the server has announced at its first start. The cluster knows the server by this address, so a later start announces it too, and
 * listens on a free port.
 */
final class SmallCluster implements AutoCloseable {
    static final int SHARDS = 2;

    final int coordinatorPort = FreePorts.next();
    final int serverPort = FreePorts.next();
    final int plainPort = FreePorts.next();
    final int coordinatorAdminPort = FreePorts.next();
    final int serverAdminPort = FreePorts.next();

    /** Further options for the JVMs, each behind a space. */
    String javaOptions = "";

    private final Build build;
    private final Path folder;
    private final Kind kind;
    private final List<Process> running = new ArrayList<>();
    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));

    /** The values of the settings {@code engine} and {@code databases}. */
    record Kind(String engine, String databases) {
        static final List<Kind> ALL = List.of(
                new Kind("memory", "together"),
                new Kind("memory", "spread"),
                new Kind("rocksdb", "together"),
                new Kind("rocksdb", "spread"));

        /** The cluster of which a release makes its backup. */
        static final Kind DEFAULT = ALL.get(0);

        @Override
        public String toString() {
            return engine + "-" + databases;
        }
    }

    SmallCluster(Build build, Path folder, Kind kind) {
        this.build = build;
        this.folder = folder;
        this.kind = kind;
    }

    String coordinator() {
        return "127.0.0.1:" + coordinatorPort;
    }

    /** Starts a new cluster, or continues that of the folder. Returns when all shards serve. */
    void start() throws Exception {
        Path address = Files.createDirectories(folder).resolve("address");
        boolean isNew = !Files.exists(address);
        if (isNew) {
            Files.writeString(address, "127.0.0.1:" + serverPort);
        }
        if (!Files.exists(certificates())) {
            Run made = Run.with("", "certs", certificates().toString());
            assertThat(made.code()).as(made.err()).isZero();
        }
        start(
                "coordinator",
                "--listen=" + coordinator(),
                "--admin=127.0.0.1:" + coordinatorAdminPort,
                "--cluster-size=1",
                "--shards=" + SHARDS,
                "--databases=" + kind.databases(),
                "--dashboard-keys");
        start(
                "server",
                "--listen=127.0.0.1:" + serverPort,
                "--announce=" + Files.readString(address),
                "--admin=127.0.0.1:" + serverAdminPort,
                "--plain=" + plainPort,
                "--coordinators=" + coordinator(),
                "--engine=" + kind.engine());
        await(() -> {
            try (Connection coordinator = connect(coordinatorPort)) {
                coordinator.call(isNew ? "JOIN 1 " + Files.readString(address) : "QUERY");
            }
        });
        awaitShards();
    }

    /** Waits until no slots move, and all shards serve. */
    void awaitShards() {
        await(() -> {
            try (Connection coordinator = connect(coordinatorPort)) {
                ShardMap map = ShardMap.of(coordinator.call("QUERY"));
                assertThat(map.layout().migrations()).isEmpty();
                assertThat(shards())
                        .hasSize(map.shards())
                        .allMatch(row -> row.get("role").asText().equals("leader"));
                assertThat(coordinator.call("SLOTS kv").asList())
                        .hasSize(map.shards())
                        .noneMatch(RespValue::isNull);
            }
        });
    }

    /** Starts a further server, which {@link #start} does not start again. */
    void startSpare(String zone) {
        start(
                folder.resolveSibling(folder.getFileName() + "-spare"),
                "server",
                "--listen=127.0.0.1:" + FreePorts.next(),
                "--coordinators=" + coordinator(),
                "--zone=" + zone,
                "--spare");
    }

    private void start(String program, String... options) {
        start(folder.resolve(program), program, options);
    }

    private void start(Path data, String program, String... options) {
        List<String> arguments = new ArrayList<>(List.of(program, "--data=" + data));
        arguments.add("--peer-key=" + certificates().resolve("peers.pem")); // Users need one.
        arguments.addAll(List.of(options));
        running.add(build.start(log(), JavaOptions.ofThisTest() + javaOptions, arguments.toArray(String[]::new)));
    }

    /** Outside of the folder, so that no private key is recorded. */
    private Path certificates() {
        return folder.resolveSibling("certificates");
    }

    private Path log() {
        return folder.resolveSibling(folder.getFileName() + ".log");
    }

    /** Waits until a check passes. Fails at once if a process ends, or has logged an error, such as a replica that has stopped. */
    private void await(ThrowingRunnable check) {
        patiently().failFast(this::assertHealthy).untilAsserted(check);
    }

    /** Fails if a process has ended, or has logged an error. */
    void assertHealthy() throws IOException {
        String output = Files.readString(log());
        assertThat(running).withFailMessage("a process has ended:%n%s", output).allMatch(Process::isAlive);
        assertThat(output).doesNotContain(" ERROR ");
    }

    /** Returns the state of each replica. */
    List<Map<String, RespValue>> shards() throws Exception {
        try (Connection server = connect(serverPort)) {
            return server.call("RKV.STATUS").asList(RespValue::asMap);
        }
    }

    Connection connect(int port) throws Exception {
        return new Connection(loops, port);
    }

    /** Ends the processes as a crash does, so that the next start needs their logs. */
    void kill() {
        running.forEach(Process::destroyForcibly);
        running.forEach(process -> process.onExit().join());
        running.clear();
    }

    @Override
    public void close() {
        kill();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
