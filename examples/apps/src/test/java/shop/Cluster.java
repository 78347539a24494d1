package shop;

import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** A coordinator and three servers of RaftKV, started through {@code bin/raftkv}. */
final class Cluster implements AutoCloseable {
    private static final Path LAUNCHER =
            Path.of("../../bin/raftkv").toAbsolutePath().normalize();
    private static final int SERVERS = 3;
    private static final int SHARDS = 8;

    private final Path folder;
    private final int coordinator;
    private final List<Integer> servers;
    private final Map<Integer, Process> running = new TreeMap<>();
    private final RedisClusterClient client;

    Cluster(Path folder) {
        this.folder = folder;
        List<Integer> ports = freePorts(SERVERS + 1);
        this.coordinator = ports.get(0);
        this.servers = ports.subList(1, ports.size());
        this.client = RedisClusterClient.create(
                servers.stream().map(port -> RedisURI.create("127.0.0.1", port)).toList());
    }

    void start() throws Exception {
        start(
                coordinator,
                "coordinator",
                "--cluster-size",
                "1",
                "--cluster-name",
                "apps-" + coordinator,
                "--shards",
                String.valueOf(SHARDS));
        servers.forEach(this::startServer);
        awaitLeaders();
    }

    /** Waits until each shard has its preferred leader. A server that has restarted gets its shards back one by one. */
    void awaitLeaders() throws Exception {
        ctl("setup", "--for", "180s", "--have", nodes(), "1", nodes());
    }

    /** Returns free ports outside of the range that the system gives to clients. */
    private static List<Integer> freePorts(int count) {
        SplittableRandom random = new SplittableRandom();
        List<Integer> ports = new ArrayList<>();
        while (ports.size() < count) {
            int port = 11_000 + random.nextInt(10_000);
            if (!ports.contains(port) && isFree(port) && isFree(port + 10_000)) {
                ports.add(port);
            }
        }
        return ports;
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    /** Returns the addresses of the servers, which is all that an application needs. */
    String nodes() {
        return servers.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    }

    private void startServer(int port) {
        start(
                port,
                "server",
                "--coordinators",
                "127.0.0.1:" + coordinator,
                "--keyspace-events",
                "Egx",
                "--share-keyspace-events"); // Spring subscribes at one server.
    }

    private void start(int port, String role, String... options) {
        List<String> command =
                new ArrayList<>(List.of(LAUNCHER.toString(), role, "--listen", "127.0.0.1:" + port, "--data"));
        command.add(folder.resolve(role + "-" + port).toString());
        command.addAll(Arrays.asList(options));
        try {
            ProcessBuilder builder = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(
                            folder.resolve(port + ".log").toFile()));
            // Several Java processes share few cores for a minute, so optimized code would cost more than it saves.
            builder.environment().merge("RAFTKV_JAVA_OPTS", "-XX:TieredStopAtLevel=1", (user, own) -> own + " " + user);
            running.put(port, builder.start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void ctl(String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(List.of(LAUNCHER.toString(), "ctl", "--coordinators", "127.0.0.1:" + coordinator));
        command.addAll(Arrays.asList(arguments));
        Path output = Files.createTempFile(folder, "ctl", ".log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        if (process.waitFor() != 0) {
            throw new IllegalStateException("ctl " + String.join(" ", arguments) + ": " + Files.readString(output));
        }
    }

    boolean exists(String key) {
        client.refreshPartitions(); // The leader may have been killed since the last call.
        try (StatefulRedisClusterConnection<String, String> connection = client.connect()) {
            return connection.sync().exists(key) > 0;
        }
    }

    /** Ends the leader of the key's shard with SIGKILL. */
    synchronized void killLeaderOf(String key) {
        client.refreshPartitions();
        int port = client.getPartitions()
                .getPartitionBySlot(SlotHash.getSlot(key))
                .getUri()
                .getPort();
        running.remove(port).destroyForcibly().onExit().join();
    }

    /** Starts the killed servers, and waits until they have all data again. */
    synchronized void repair() throws Exception {
        servers.stream().filter(port -> !running.containsKey(port)).forEach(this::startServer);
        ctl("wait", "--for", "180s");
    }

    @Override
    public void close() throws Exception {
        client.shutdown();
        running.values().forEach(Process::destroy);
        for (Process process : running.values()) {
            if (!process.waitFor(10, TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        }
    }
}
