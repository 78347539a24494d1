package io.raftkv.system.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;

/**
 * Runs coordinators and KV servers as separate processes, through {@code bin/raftkv} as a user would, on free ports and
 * in a folder of the test. Ends exactly the processes that it has started.
 */
public final class Processes implements AutoCloseable {

    /** Untouched memory is slow on some virtual machines, and a server whose heap grows would stall. */
    private static final String TOUCHED_HEAP = "-Xms160m -Xmx160m -XX:+AlwaysPreTouch";

    private final Path folder;
    private final String clusterName = "it-" + Long.toHexString(new SplittableRandom().nextLong());
    private final int shards;
    private final String serverHeap;
    private final List<Integer> coordinatorPorts;
    private final List<Integer> serverPorts;
    private final Map<Integer, Process> running = new TreeMap<>();
    /** A Java option, or empty. */
    private String level = "";

    private Build build = Build.PRESENT;
    private List<String> commonOptions = List.of();
    /** The engine of all servers. If it is empty, {@link TestEngine} chooses. */
    private String engine = "";

    public Processes(Path folder, int coordinators, int servers, int shards) {
        this(folder, coordinators, servers, shards, TOUCHED_HEAP);
    }

    /** @param serverHeap options for the Java processes of the servers */
    public Processes(Path folder, int coordinators, int servers, int shards, String serverHeap) {
        this.serverHeap = serverHeap;
        this.folder = folder;
        this.shards = shards;
        List<Integer> ports =
                Stream.generate(FreePorts::next).limit(coordinators + servers).toList();
        this.coordinatorPorts = ports.subList(0, coordinators);
        this.serverPorts = ports.subList(coordinators, coordinators + servers);
    }

    public List<Integer> coordinatorPorts() {
        return coordinatorPorts;
    }

    public List<Integer> serverPorts() {
        return serverPorts;
    }

    public String coordinators() {
        return addresses(coordinatorPorts);
    }

    public static String addresses(List<Integer> ports) {
        return ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    }

    public void startCoordinator(int index) {
        startCoordinatorAt(coordinatorPorts.get(index));
    }

    /** Starts another node, which waits to be added. Returns its port. */
    public int startNewCoordinator() {
        int port = FreePorts.next();
        startCoordinatorAt(port);
        return port;
    }

    private void startCoordinatorAt(int port) {
        start(
                port,
                JavaOptions.ofThisTest(),
                "coordinator",
                "--listen",
                "127.0.0.1:" + port,
                "--cluster-size",
                String.valueOf(coordinatorPorts.size()),
                "--cluster-name",
                clusterName,
                "--shards",
                String.valueOf(shards),
                "--data",
                folder.resolve("coordinator-" + port).toString());
    }

    public void startCoordinators() {
        IntStream.range(0, coordinatorPorts.size()).forEach(this::startCoordinator);
    }

    public void startServer(int index) {
        int port = serverPorts.get(index);
        start(
                port,
                JavaOptions.ofThisTest() + " " + serverHeap,
                "server",
                "--listen",
                "127.0.0.1:" + port,
                "--plain",
                String.valueOf(plainPort(port)),
                "--coordinators",
                coordinators(),
                "--engine",
                engineOf(index),
                "--data",
                folder.resolve("server-" + port).toString());
    }

    private String engineOf(int server) {
        return engine.isEmpty() ? TestEngine.of(server).name().toLowerCase(Locale.ROOT) : engine;
    }

    /** Lets all servers that start from now on use this engine. */
    public void setEngine(String name) {
        engine = name;
    }

    /** Returns the port for clients without cluster support, of the server at {@code port}. */
    public static int plainPort(int port) {
        return port + 10_000;
    }

    public void startServers() {
        IntStream.range(0, serverPorts.size()).forEach(this::startServer);
    }

    /** Restarts the process at {@code port}, which was killed. */
    public void startAgain(int port) {
        int coordinator = coordinatorPorts.indexOf(port);
        if (coordinator >= 0) {
            startCoordinator(coordinator);
        } else {
            startServer(serverPorts.indexOf(port));
        }
    }

    /** Lets the processes that start from now on behave as a build of this feature level. */
    public void setLevel(int featureLevel) {
        level = " -Draftkv.level=" + featureLevel;
    }

    /** Gives the processes that start from now on a peer key, so that the cluster can have users. */
    public void usePeerKey() {
        Path certificates = folder.resolve("certs");
        assertThat(Run.with("", "certs", certificates.toString()).code()).isZero();
        commonOptions = List.of("--peer-key", certificates.resolve("peers.pem").toString());
    }

    /** Starts all processes as one group, and waits until they serve. */
    public Processes startAll() {
        try {
            startCoordinators();
            startServers();
            awaitCoordinator();
            ctl("join 1 " + addresses(serverPorts));
            awaitShards();
            return this;
        } catch (RuntimeException | AssertionError e) {
            close();
            throw e;
        }
    }

    /** Runs {@code raftkv <arguments>} for this cluster, in this process. */
    public Run raftkv(Object... arguments) {
        return Run.with("", withCoordinators(arguments));
    }

    public String[] withCoordinators(Object... arguments) {
        return Stream.concat(Stream.of(arguments), Stream.of("--coordinators", coordinators()))
                .map(String::valueOf)
                .toArray(String[]::new);
    }

    /** Lets the processes that start from now on run this build. */
    public void setBuild(Build next) {
        build = next;
    }

    private void start(int port, String javaOptions, String... arguments) {
        String[] all =
                Stream.concat(Stream.of(arguments), commonOptions.stream()).toArray(String[]::new);
        running.put(port, build.start(log(port), javaOptions + level, all));
    }

    private Path log(int port) {
        return folder.resolve(port + ".log");
    }

    /** Returns the output of the process at {@code port}, over all its restarts. */
    public String output(int port) {
        try {
            return Files.exists(log(port)) ? Files.readString(log(port)) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends SIGTERM, and waits until the process has ended cleanly. */
    public void terminate(int port) {
        Process process = running.remove(port);
        assertThat(process).as("a process at port %d", port).isNotNull();
        process.destroy();
        await().until(() -> !process.isAlive());
    }

    /** kill -9. */
    public void kill(int port) {
        Process process = running.remove(port);
        assertThat(process).as("a process at port %d", port).isNotNull();
        process.destroyForcibly();
        await().until(() -> !process.isAlive());
    }

    /** Sends a signal, such as STOP, without waiting for its effect. */
    public void signal(int port, String name) throws Exception {
        Process process = running.get(port);
        assertThat(process).as("a process at port %d", port).isNotNull();
        Process kill = new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start();
        assertThat(kill.waitFor()).isZero();
    }

    /** Lets the process at {@code port} run for a quarter of each period, as a CPU quota does, until the result is closed. */
    public AutoCloseable throttle(int port, int periodMs) throws IOException {
        // The loop ends with its input, so also with this JVM.
        String script = "wait_for() { read -rt \"$1\"; [ $? -gt 128 ]; };"
                + " while kill -STOP $0 && wait_for $1 && kill -CONT $0 && wait_for $2; do :; done; kill -CONT $0";
        Process loop = new ProcessBuilder(
                        "bash",
                        "-c",
                        script,
                        "" + running.get(port).pid(),
                        "" + periodMs * 3 / 4_000.0,
                        "" + periodMs / 4_000.0)
                .start();
        return () -> {
            assertThat(loop.isAlive()).as("the throttle of port %d runs", port).isTrue();
            loop.getOutputStream().close();
            assertThat(loop.waitFor()).isZero();
        };
    }

    public void killAll() {
        List.copyOf(running.keySet()).forEach(this::kill);
    }

    /** Runs {@code raftkv ctl} with these lines on standard input. Fails the test if a line fails. */
    public String ctl(String... lines) {
        Run result = Run.with(String.join("\n", lines) + "\n", "ctl", "--coordinators", coordinators());
        assertThat(result.code())
                .as("ctl %s: %s%s", String.join("; ", lines), result.out(), result.err())
                .isZero();
        return result.out();
    }

    /** A dozen processes that start at the same time need minutes on a busy machine. */
    public static ConditionFactory patiently() {
        return await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(100))
                .ignoreExceptions();
    }

    /** Waits until the coordinator replies. */
    public void awaitCoordinator() {
        patiently()
                .until(() -> Run.with("query\n", "ctl", "--coordinators", coordinators())
                                .code()
                        == 0);
    }

    /** Waits until each slot contains the address of a running server. */
    public void awaitShards() {
        patiently().untilAsserted(() -> assertThat(leaders()).hasSize(shards).allSatisfy(leader -> assertThat(running)
                .containsKey(leader)));
    }

    /** Returns the ports of the leaders by shard, from the slots. */
    public List<Integer> leaders() {
        try (io.raftkv.callback.CoordinatorClient client =
                io.raftkv.callback.CoordinatorClient.open(io.raftkv.callback.ClientConfig.of(coordinators()))) {
            return client.slots("kv").stream()
                    .map(slot -> slot == null ? -1 : Integer.parseInt(slot.substring(slot.lastIndexOf(':') + 1)))
                    .toList();
        }
    }

    /** Waits until the server at {@code port} leads the shard. */
    public void awaitLeadership(int port, int shard) {
        patiently().until(() -> termLed(port, shard) > 0);
    }

    /** Waits until the shard's slot names a server that leads it in {@code term} or a later one. */
    public void awaitSlot(int shard, long term) {
        patiently().until(() -> termLed(leaders().get(shard), shard) >= term);
    }

    /**
     * Waits until the process at {@code port} takes part again: a coordinator has a leader, or a server has leaders for
     * its shards.
     */
    public void awaitAnswer(int port) {
        boolean isCoordinator = coordinatorPorts.contains(port);
        patiently()
                .failFast(() -> assertRunning(port))
                .until(() -> isCoordinator
                        ? !ask(port, "COORD.INFO").asMap().get("leader").isNull()
                        : ask(port, "RKV.STATUS").asList().stream()
                                .noneMatch(row -> row.asMap().get("leader").isNull()));
    }

    /** Fails with the end of the log, which is deleted with the folder of the test. */
    private void assertRunning(int port) {
        if (!isRunning(port)) {
            String log = output(port);
            throw new AssertionError(
                    "the process at port " + port + " has ended:\n" + log.substring(Math.max(0, log.length() - 4_000)));
        }
    }

    public boolean isRunning(int port) {
        Process process = running.get(port);
        return process != null && process.isAlive();
    }

    /** Returns the shards with a replica on the server at {@code port}. */
    public List<Long> shardsOf(int port) throws Exception {
        return ask(port, "RKV.STATUS").asList().stream()
                .map(row -> row.asMap().get("shard").asLong())
                .toList();
    }

    /** Returns the term in which the server at {@code port} leads the shard; 0 if it does not lead. */
    public long termLed(int port, int shard) throws Exception {
        return ask(port, "RKV.STATUS").asList().stream()
                .map(RespValue::asMap)
                .filter(row -> row.get("shard").asLong() == shard
                        && row.get("role").asText().equals("leader"))
                .mapToLong(row -> row.get("term").asLong())
                .findFirst()
                .orElse(0);
    }

    public static RespValue ask(int port, String... command) throws Exception {
        EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
        try (RespClient client =
                Patience.get(RespClient.connect(loops, "127.0.0.1", port, RespClient.Options.DEFAULT))) {
            return Patience.get(client.send(command));
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    @Override
    public void close() {
        running.values().forEach(Process::destroyForcibly);
        running.values().forEach(process -> process.onExit().join());
    }
}
