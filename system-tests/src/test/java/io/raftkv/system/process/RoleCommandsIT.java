package io.raftkv.system.process;

import static io.raftkv.system.harness.Processes.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.ServiceClient;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.RespHandler;
import io.raftkv.resp.RespServer;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.Processes;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code raftkv elect}, {@code raftkv lock} and {@code ctl watch} as processes, with real signals. */
@Tag("full")
class RoleCommandsIT {
    /** Ignores SIGTERM. Notes its token and the id of a daemon, which has lost its parent, its session and its environment. */
    private static final String DAEMON =
            "trap '' TERM; (env -i setsid sleep 600 & echo \"$RAFTKV_TOKEN $!\" >> \"$0\")";

    private static final String STUBBORN = DAEMON + "; sleep 600";

    @TempDir
    Path folder;

    private final List<Process> started = new ArrayList<>();
    private Processes cluster;

    private record Start(long token, long pid) {
        /** A process without a parent can stay in the table of processes, but has no command any more. */
        boolean runs() {
            return ProcessHandle.of(pid)
                    .flatMap(process -> process.info().command())
                    .isPresent();
        }
    }

    @BeforeEach
    void start() {
        cluster = new Processes(folder, 1, 0, 1);
        cluster.startCoordinators();
        cluster.awaitCoordinator();
    }

    @AfterEach
    void stop() {
        started.stream().flatMap(Process::descendants).toList().forEach(ProcessHandle::destroyForcibly);
        started.forEach(process -> process.destroyForcibly().onExit().join());
        cluster.killAll();
    }

    private Process raftkv(String command, String... more) {
        return raftkvAt(cluster.coordinators(), command, more);
    }

    private Process raftkvAt(String coordinators, String command, String... more) {
        List<String> args = new ArrayList<>(List.of(command, "--coordinators", coordinators));
        args.addAll(List.of(more));
        Process process = Build.PRESENT.start(folder.resolve(started.size() + ".out"), "", args.toArray(String[]::new));
        started.add(process);
        return process;
    }

    private String output(Process process) throws IOException {
        return Files.readString(folder.resolve(started.indexOf(process) + ".out"));
    }

    private Process stubborn(String command) {
        String starts = folder.resolve("starts").toString();
        return raftkv(
                command, "--session-timeout", "5s", "--grace", "200ms", "job", "--", "sh", "-c", STUBBORN, starts);
    }

    private List<Start> awaitStarts(int count) {
        return patiently()
                .until(
                        () -> Files.readAllLines(folder.resolve("starts")).stream()
                                .map(line -> new Start(
                                        Long.parseLong(line.split(" ")[0]), Long.parseLong(line.split(" ")[1])))
                                .toList(),
                        starts -> starts.size() == count);
    }

    private static int exitCode(Process process) {
        patiently().until(() -> !process.isAlive());
        return process.exitValue();
    }

    @Test
    @Tag("soak")
    void aProgramGetsItsArgumentsAsTheyAreAndReturnsItsCode() throws Exception {
        String file = "@" + Files.writeString(folder.resolve("body"), "expanded");
        Process lock =
                raftkv("lock", "job", "--", "sh", "-c", "printf '<%s>' \"$@\"; exit 7", "-", file, "--wait", "a b");
        assertThat(exitCode(lock)).isEqualTo(7);
        assertThat(output(lock)).isEqualTo("<" + file + "><--wait><a b>");
        assertThat(exitCode(raftkv("lock", "job", "df", "-h"))).isEqualTo(2);
        assertThat(exitCode(raftkv("lock", "job", "echo", "--label", "x", "--", "y")))
                .isEqualTo(2);
        assertThat(exitCode(raftkv("elect", "--wait", "0", "job", "--", "/no/such/program")))
                .isEqualTo(127);
    }

    @Test
    void aPeriodOutlivesItsJob() throws Exception {
        for (String expected : List.of("ran\n", "")) {
            Process lock = raftkv("lock", "--once-in", "30d", "quick", "--", "echo", "ran");
            assertThat(exitCode(lock)).isZero();
            assertThat(output(lock)).isEqualTo(expected);
        }
    }

    /** The coordinator begins the period for the first client, and never says so. */
    @Test
    @Tag("soak")
    void aPeriodWhoseReplyIsLostIsNoSuccess() throws Exception {
        ConnectionCommands hello = new ConnectionCommands(Map.of());
        AtomicReference<String> first = new AtomicReference<>();
        RespHandler coordinator = (connection, args, reply) -> {
            List<String> words = Stream.of(args)
                    .map(arg -> new String(arg, StandardCharsets.UTF_8))
                    .toList();
            RespValue zero = RespValue.integer(0);
            if (words.contains("SESSION.OPEN")) {
                reply.send(RespValue.array(RespValue.integer(1), zero, zero, zero));
            } else if (words.contains("PERIOD.BEGIN")) {
                first.compareAndSet(null, words.get(1));
                reply.send(
                        words.get(1).equals(first.get())
                                ? RespValue.error("TIMEOUT no reply")
                                : RespValue.array(zero, RespValue.integer(1_000)));
            } else if (!hello.handle(connection, args, reply)) {
                reply.send(RespValue.array());
            }
        };
        try (RespServer server =
                RespServer.builder().port(FreePorts.next()).handler(coordinator).start()) {
            Process lock = raftkvAt(
                    "127.0.0.1:" + server.port(), "lock", "--timeout", "3s", "--once-in", "1d", "job", "--", "true");
            assertThat(exitCode(lock)).isEqualTo(123);
            assertThat(output(lock)).contains("may have begun the period");
        }
    }

    @Test
    @Tag("soak")
    void aJobRunsOnceInItsPeriod() throws Exception {
        String starts = folder.resolve("starts").toString();
        raftkv("lock", "--once-in", "30d", "job", "--", "sh", "-c", STUBBORN, starts);
        awaitStarts(1);
        Process second = raftkv("lock", "--once-in", "30d", "job", "--", "echo", "ran");
        assertThat(exitCode(second)).isZero();
        assertThat(output(second)).isEmpty();
    }

    @Test
    @Tag("soak")
    void theLockEndsWithTheParentOfTheProgram() throws Exception {
        String starts = folder.resolve("starts").toString();
        Process lock = raftkv("lock", "job", "--", "sh", "-c", DAEMON + "; kill -9 $PPID", starts);
        assertThat(exitCode(lock)).isEqualTo(137);
        assertThat(awaitStarts(1)).noneMatch(Start::runs);
    }

    @Test
    void theProgramOfALeaderIsGoneBeforeTheNextOneStarts() throws Exception {
        Process first = stubborn("elect");
        awaitStarts(1);
        Process second = stubborn("elect");
        patiently().until(() -> output(second).contains("waiting to lead job"));
        assertThat(exitCode(raftkv("elect", "--wait", "0", "job", "--", "true")))
                .isEqualTo(124);

        first.destroy();
        assertThat(awaitStarts(2)).extracting(Start::runs).containsExactly(false, true);
        assertThat(exitCode(first)).isEqualTo(143);

        stubborn("elect");
        second.destroyForcibly();
        assertThat(awaitStarts(3)).extracting(Start::runs).containsExactly(false, false, true);
        assertThat(awaitStarts(3)).extracting(Start::token).isSorted().doesNotHaveDuplicates();
    }

    @Test
    @Tag("soak")
    void noProcessEscapesWhileTheProgramStartsMany() throws Exception {
        Path starts = folder.resolve("starts");
        String forks = "while :; do sleep 600 & echo \"0 $!\" >> \"$0\"; sleep 0.005; done";
        Process lock = raftkv("lock", "job", "--", "sh", "-c", forks, starts.toString());
        patiently().until(() -> Files.readAllLines(starts).size() > 10);
        lock.destroy();
        assertThat(exitCode(lock)).isEqualTo(143);
        assertThat(awaitStarts(Files.readAllLines(starts).size())).noneMatch(Start::runs);
    }

    @Test
    void noProcessOutlivesTheNormalEndOfTheProgram() throws Exception {
        String starts = folder.resolve("starts").toString();
        Process lock = raftkv("lock", "--grace", "200ms", "job", "--", "sh", "-c", DAEMON + "; exit 4", starts);
        assertThat(exitCode(lock)).isEqualTo(4);
        assertThat(awaitStarts(1)).noneMatch(Start::runs);
    }

    @Test
    @Tag("soak")
    void noProcessOutlivesTheKilledDescendantsOfRaftkv() throws Exception {
        Process lock = stubborn("lock");
        Start start = awaitStarts(1).get(0);
        lock.descendants().toList().forEach(ProcessHandle::destroyForcibly);
        assertThat(exitCode(lock)).isEqualTo(137);
        patiently().until(() -> !start.runs());
    }

    @Test
    @Tag("soak")
    void anInnerLockEndsOnlyItsOwnProcessesAndAnOuterLockEndsAll() throws Exception {
        String inner = Build.PRESENT.home().resolve("bin/raftkv") + " lock --coordinators " + cluster.coordinators()
                + " inner -- ";
        String script = DAEMON + "; " + inner + "true; " + inner + "sh -c \"$1\" \"$0\"";
        Process outer = raftkv(
                "lock",
                "outer",
                "--",
                "sh",
                "-c",
                script,
                folder.resolve("starts").toString(),
                STUBBORN);
        List<Start> starts = awaitStarts(2);
        assertThat(starts).allMatch(Start::runs);
        outer.destroyForcibly();
        patiently().until(() -> starts.stream().noneMatch(Start::runs));
    }

    @Test
    @Tag("soak")
    void theWaitCoversACoordinatorThatIsNotUp() throws Exception {
        cluster.killAll();
        Process patient = raftkv("elect", "--timeout", "3s", "job", "--", "sh", "-c", "exit 5");
        Process stopped = raftkv("lock", "job", "--", "true");
        assertThat(exitCode(raftkv("lock", "--wait", "0", "job", "--", "true"))).isEqualTo(123);
        patiently().until(() -> output(stopped).contains("waiting for the coordinator"));
        stopped.destroy();
        assertThat(exitCode(stopped)).isEqualTo(143);

        patiently().until(() -> output(patient).contains("waiting for the coordinator"));
        cluster.startCoordinators();
        assertThat(exitCode(patient)).isEqualTo(5);
        assertThat(output(patient)).contains("add --wait");
    }

    @Test
    @Tag("soak")
    void withoutACoordinatorALockEndsAndALeaderWaits() throws Exception {
        Process lock = stubborn("lock");
        Process elect = stubborn("elect");
        List<Start> starts = awaitStarts(2);
        assertThat(exitCode(raftkv("lock", "--wait", "0", "job", "--", "true"))).isEqualTo(124);

        int node = cluster.coordinatorPorts().get(0);
        cluster.signal(node, "STOP");
        patiently().until(() -> starts.stream().noneMatch(Start::runs));
        cluster.signal(node, "CONT");

        assertThat(exitCode(lock)).isEqualTo(125);
        assertThat(output(lock)).contains("does not confirm job", "SIGKILL");
        assertThat(awaitStarts(3).get(2).runs()).isTrue();
        assertThat(elect.isAlive()).isTrue();
    }

    @Test
    void anOperatorWatchesShowsAndRemovesAService() throws Exception {
        cluster.ctl("setslot --service billing 0 before");
        Process watch = raftkv("ctl", "watch", "billing");
        patiently().until(() -> output(watch).contains("slot index=0 text=before version=1\n"));
        try (ServiceClient client = ServiceClient.connect(
                ClientConfig.of(cluster.coordinators()).withService("billing").withSessionTimeoutMs(60_000))) {
            client.register("10.0.0.1:1");
            client.elect("jobs", "first");
            client.lock("invoice");
            client.slots().owned().takeFree("two\nlines");
            assertThat(cluster.ctl("services")).containsPattern("billing +2 +1 +2 +1 +0 +jobs: first");
            assertThat(cluster.ctl("services billing"))
                    .containsPattern("invoice +\\d+ +\\w+ +10.0.0.1:1")
                    .contains("\"two\\nlines\"");
            assertThat(cluster.ctl("services billing --output json")).contains("\"members\":[\"10.0.0.1:1\"]");
        }
        cluster.ctl("clearslot --service billing 0");
        patiently().untilAsserted(() -> assertThat(output(watch))
                .containsSubsequence("member-join address=10.0.0.1:1", "member-leave address=10.0.0.1:1")
                .containsSubsequence("leader name=jobs label=first", "leader-gone name=jobs")
                .containsSubsequence(
                        "slot index=1 text=\"two\\nlines\"", "slot-emptied index=1", "slot-emptied index=0"));

        watch.destroy();
        assertThat(exitCode(watch)).isEqualTo(143);
        assertThat(cluster.ctl("setslot --service billing 0 again", "remove-service billing", "services"))
                .doesNotContain("billing");
    }
}
