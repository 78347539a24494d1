package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.NodeAddress;
import io.raftkv.protocol.Member;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The processes of one {@link Setup}: a coordinator, the three servers of group 1, and one server for group 2, which starts on
 * demand. A process is named by its port. The logs stay in {@code target/pressure}.
 *
 * <p>Threads: any.
 */
final class Cluster implements AutoCloseable {
    /** {@code -Dpressure.home=FOLDER} runs the {@code bin/raftkv} of another build. */
    private static final Build BUILD = new Build(
            Path.of(System.getProperty("pressure.home", Build.PRESENT.home().toString())));

    private static final Path LOGS = Path.of("target", "pressure").toAbsolutePath();
    static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final int LOG_LINES = 15;

    private final Setup setup;
    private final Path folder;
    private final int coordinator = FreePorts.next();
    private final List<Integer> group =
            Stream.generate(FreePorts::nextNode).limit(3).toList();
    private final int guest = FreePorts.next();
    private final Map<Integer, Process> running = new ConcurrentHashMap<>();
    /** Null until a user starts one. */
    private Process archiver;
    /** A long run is often ended by hand. */
    private final Thread atExit = new Thread(() -> running.values().forEach(Process::destroyForcibly));

    private volatile boolean hasGuest;

    /** @param parent gets a folder for the data, until the cluster is closed */
    Cluster(Setup setup, Path parent) throws IOException {
        this.setup = setup;
        this.folder = Files.createTempDirectory(parent, "cluster");
        Files.createDirectories(LOGS);
        Runtime.getRuntime().addShutdownHook(atExit);
    }

    /** Starts the coordinator and group 1, and waits until all shards serve. */
    void start() {
        if (setup.areNodes()) {
            group.forEach(this::startServer);
            group.forEach(this::awaitPing);
            eventually("the nodes have formed a group", () -> require("ctl", "query", 1));
            awaitShards();
            return;
        }
        launch(
                coordinator,
                "",
                "coordinator --listen %s --cluster-size 1 --cluster-name pressure-%d --shards %d --databases %s"
                        .formatted(address(coordinator), coordinator, setup.shards(), setup.databases()));
        group.forEach(this::startServer);
        eventually("the coordinator has a leader", () -> require("ctl", "query"));
        require("ctl", "join", 1, addresses(group));
        awaitShards();
    }

    void startServer(int port) {
        startServer(port, port == group.get(2) ? setup.lastHeapMb() : setup.heapMb());
    }

    /** Starts the server of group 2 with a heap of its own, and returns its port. It has no shard. */
    int startGuest(int heapMb) {
        startServer(guest, heapMb);
        awaitPing(guest);
        return guest;
    }

    private void startServer(int port, int heapMb) {
        String command = setup.areNodes() && group.contains(port)
                ? "node --insecure --loglevel verbose --peers %s --shards %d --databases %s --address %s --port %d"
                        .formatted(addresses(group), setup.shards(), setup.databases(), address(port), plainPort(port))
                : "server --coordinators %s --listen %s --plain %d"
                        .formatted(coordinators(), address(port), plainPort(port));
        // The launcher gives a node half of the memory, and a server a quarter.
        String heap = Boolean.getBoolean("pressure.launcher")
                ? "-XX:MaxRAM=" + heapMb * (command.startsWith("node") ? 2 : 4) + "m"
                : "-Xmx" + heapMb + "m";
        launch(
                port,
                "%s -XX:ActiveProcessorCount=%d -XX:+HeapDumpOnOutOfMemoryError -XX:HeapDumpPath=%s %s"
                        .formatted(heap, setup.processors(), heapDump(port), setup.javaOptions()),
                command
                        + " --engine %s --maxdisk-mb %d --maxmemory-policy %s --maxmemory-policy-overrides %d=noeviction"
                                .formatted(setup.engine(), setup.diskMb(), setup.policy(), Place.PROTECTED));
    }

    private void launch(int port, String javaOptions, String words) {
        List<String> arguments = new ArrayList<>(List.of(words.split(" ", -1)));
        arguments.addAll(List.of("--data", folder.resolve("data-" + port).toString()));
        running.put(
                port,
                BUILD.start(
                        log(port), JavaOptions.QUICK_COMPILER + " " + javaOptions, arguments.toArray(String[]::new)));
    }

    /** Returns whether the servers run another build, which may have no ledger. */
    static boolean isOtherBuild() {
        return !BUILD.equals(Build.PRESENT);
    }

    Setup setup() {
        return setup;
    }

    /** Returns the servers of group 1. */
    List<Integer> group() {
        return group;
    }

    /** Returns the servers that should run now. */
    List<Integer> servers() {
        return running.keySet().stream()
                .filter(port -> port != coordinator)
                .sorted()
                .toList();
    }

    static int plainPort(int server) {
        return server + 10_000;
    }

    private static String address(int port) {
        return "127.0.0.1:" + port;
    }

    private static String addresses(List<Integer> ports) {
        return ports.stream().map(Cluster::address).collect(Collectors.joining(","));
    }

    /** Returns the ports of the coordinator's nodes. */
    List<Integer> coordinatorPorts() {
        return setup.areNodes()
                ? group.stream()
                        .map(port ->
                                NodeAddress.parse(address(port)).coordinator().port())
                        .toList()
                : List.of(coordinator);
    }

    String coordinators() {
        return addresses(coordinatorPorts());
    }

    /** Returns the term of the coordinator, and the sessions of group 1. An election or a lost session changes that. */
    String termAndSessions() {
        try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(coordinators()))) {
            List<Member> members = eventually("each server has one session", () -> {
                List<Member> found = client.members(ShardRouting.SERVICE).stream()
                        .filter(member -> !member.address().equals(address(guest)))
                        .toList();
                if (found.size() != group.size()) {
                    throw new IllegalStateException("the sessions are " + found);
                }
                return found;
            });
            return "term " + client.nodes().term() + ", " + members;
        }
    }

    /** Runs {@code raftkv <arguments>} for this cluster, in this process. */
    Run raftkv(Object... arguments) {
        List<String> words = Stream.of(arguments).map(String::valueOf).collect(Collectors.toCollection(ArrayList::new));
        words.addAll(1, List.of("--coordinators", coordinators()));
        return Run.with("", words.toArray(String[]::new));
    }

    /** Like {@link #raftkv}, for a command that must succeed. Returns its output. */
    String require(Object... arguments) {
        return succeeded(raftkv(arguments));
    }

    static String succeeded(Run result) {
        if (result.code() != 0) {
            throw new IllegalStateException("raftkv has failed: " + result.out() + result.err());
        }
        return result.out();
    }

    /** Waits until all replicas are where the map wants them, and have caught up. */
    void awaitShards() {
        eventually("all shards are in place", () -> require("ctl", "wait", "--for", "5s"));
    }

    /** Starts the server of group 2, unless it runs. */
    void startGuest() {
        if (!running.containsKey(guest)) {
            startServer(guest);
            awaitPing(guest);
        }
    }

    /** Lets group 2 join, or leave if it has joined. The cluster may refuse that. */
    Run joinOrLeave() {
        Run result = hasGuest ? raftkv("ctl", "leave", 2) : raftkv("ctl", "join", 2, address(guest));
        if (result.code() == 0) {
            hasGuest = !hasGuest;
        }
        return result;
    }

    /** Makes a backup, and deletes it. */
    Run backUp() throws IOException {
        Path target = Files.createTempDirectory(folder, "backup");
        Run result = raftkv("backup", target);
        delete(target);
        return result;
    }

    /** Starts an archiver that takes snapshots all the time, and waits for its first round. */
    void startArchiver() throws IOException {
        Path log = folder.resolve("archiver.log");
        Files.writeString(log, "");
        archiver = BUILD.start(
                log,
                JavaOptions.QUICK_COMPILER,
                "backup",
                "--coordinators",
                coordinators(),
                "--follow",
                "--interval=200ms",
                "--snapshot-every=1s",
                folder.resolve("archive").toString());
        Processes.patiently().until(() -> Files.readString(log).contains("archiving to") || !archiver.isAlive());
        assertThat(archiver.isAlive()).as(Files.readString(log)).isTrue();
    }

    /** Waits until the archive has the present, replays it, and deletes it. */
    void endArchiver() throws IOException {
        Path archive = folder.resolve("archive");
        Path saved = folder.resolve("moment");
        Processes.patiently()
                .untilAsserted(() -> assertThat(
                                Run.with("", "restore", "--at", "now", "--save", saved.toString(), archive.toString())
                                        .err())
                        .as("the archiver has said: %s", Files.readString(folder.resolve("archiver.log")))
                        .doesNotContain("no archive covers"));
        end(archiver);
        succeeded(Run.with("", "backup", "verify", saved.toString()));
        require("ctl", "feed", "forget", "archive:" + archive);
        delete(saved);
        delete(archive);
    }

    /** Sends SIGKILL, and waits for the end of the process. */
    void kill(int port) {
        assertAlive();
        end(running.remove(port));
    }

    private static void end(Process process) {
        process.destroyForcibly();
        await().until(() -> !process.isAlive());
    }

    void signal(int port, String name) throws IOException, InterruptedException {
        Build.output(
                folder,
                List.of("sh", "-c", "kill -" + name + " " + running.get(port).pid()));
    }

    /** Returns the file for the heap of a server that has failed a check. */
    static Path heapDump(int port) {
        return LOGS.resolve(ProcessHandle.current().pid() + "-" + port + ".hprof");
    }

    /** Runs a command of {@code jcmd} in a server, and returns its output. */
    String jcmd(int port, String command) throws IOException, InterruptedException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        String pid = String.valueOf(running.get(port).pid());
        return Build.output(
                folder, List.of(jcmd, "-J" + JavaOptions.QUICK_COMPILER, "-J-XX:+UseSerialGC", pid, command));
    }

    /** Returns the fields of a section of {@code INFO}. */
    static Map<String, String> info(int server, String section) throws IOException {
        try (Connection connection = new Connection(server)) {
            Map<String, String> fields = new LinkedHashMap<>();
            connection
                    .require("INFO", section)
                    .asText()
                    .lines()
                    .map(line -> line.split(":", 2))
                    .filter(halves -> halves.length == 2)
                    .forEach(halves -> fields.put(halves[0], halves[1]));
            return fields;
        }
    }

    void awaitPing(int server) {
        awaitPing(server, failure -> {});
    }

    void awaitPing(int server, Consumer<IOException> afterFailure) {
        for (int port : List.of(server, plainPort(server))) {
            eventually("PING replies at port " + port, () -> {
                try (Connection connection = new Connection(port)) {
                    return connection.require("PING");
                } catch (IOException e) {
                    afterFailure.accept(e);
                    throw e;
                }
            });
        }
    }

    /** Repeats an attempt until it throws no exception, and returns its result. Fails at once if a process has ended. */
    <T> T eventually(String aim, Callable<T> attempt) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (true) {
            assertAlive();
            try {
                return attempt.call();
            } catch (Exception e) {
                if (System.nanoTime() - deadline > 0) {
                    throw new AssertionError("not within " + PATIENCE.toSeconds() + " s: " + aim + "; " + e, e);
                }
                LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
            }
        }
    }

    /** Repeats a command until it is not refused, and returns its reply. */
    RespValue run(Place place, Object... command) {
        return eventually(command[0] + " works", () -> {
            try (Connection connection = place.connect()) {
                return connection.require(command);
            }
        });
    }

    void assertAlive() {
        running.forEach((port, process) -> {
            if (!process.isAlive()) {
                throw new AssertionError("the process at port " + port + " has ended with code " + process.exitValue());
            }
        });
    }

    /** Also finds a lack of memory outside the heap, which does not end the process. */
    void assertNeverOutOfMemory() {
        assertAlive();
        for (int port : running.keySet()) {
            assertThat(logLines(port).stream()
                            .filter(line -> line.matches(".*OutOf(Direct)?MemoryError.*"))
                            .limit(3))
                    .as("the log of port %d", port)
                    .isEmpty();
        }
    }

    /** Returns {@code INFO memory} of each server, and the end of each log. */
    String describe() {
        StringBuilder text = new StringBuilder();
        for (int port : running.keySet()) {
            text.append("--- ").append(log(port)).append('\n');
            if (port != coordinator) {
                text.append("INFO memory: ").append(memoryOf(port)).append('\n');
            }
            List<String> lines = logLines(port);
            lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size())
                    .forEach(line -> text.append(line).append('\n'));
        }
        return text.toString();
    }

    private static String memoryOf(int server) {
        try {
            Map<String, String> fields = info(server, "memory");
            fields.keySet().removeIf(name -> name.endsWith("_human"));
            return fields.toString();
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static Path log(int port) {
        return LOGS.resolve(ProcessHandle.current().pid() + "-" + port + ".log");
    }

    private static List<String> logLines(int port) {
        try {
            return Files.readAllLines(log(port), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void delete(Path tree) throws IOException {
        try (Stream<Path> files = Files.walk(tree)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    @Override
    public void close() throws IOException {
        running.values().forEach(Cluster::end);
        Stream.ofNullable(archiver).forEach(Cluster::end);
        Runtime.getRuntime().removeShutdownHook(atExit);
        delete(folder);
    }
}
