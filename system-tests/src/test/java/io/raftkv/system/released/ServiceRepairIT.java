package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/libraries/raft-service.md with {@code raftkv} and with processes. Their program is built against release 0.4, and runs with the
 * libraries of that release or with the present ones.
 */
@Tag("full")
@Timeout(600)
class ServiceRepairIT {
    private static final String RELEASE = "15e494da";

    @TempDir
    Path folder;

    private final Map<Integer, String> addresses = new HashMap<>();
    private final Map<Integer, Process> running = new HashMap<>();
    private List<Path> released;
    private List<Path> present;
    private long sum;

    @BeforeEach
    void compile() throws IOException {
        Path classes = folder.resolve("classes");
        Jars.compile(RELEASE, ServiceProgram.class, classes);
        released = Jars.with(Jars.released(RELEASE), classes);
        present = Jars.with(Jars.own(Build.PRESENT), classes);
    }

    @AfterEach
    void killAll() {
        List.copyOf(running.keySet()).forEach(this::kill);
    }

    @Test
    void aServiceSurvivesItsUpgradeALostMajorityAndNewAddresses() throws Exception {
        changeAMixedGroup();
        loseTheMajority();
        moveAllMembers();
    }

    private void changeAMixedGroup() throws Exception {
        start(released, 1, 3);
        start(present, 2, 4);
        service("found", at(1));
        service("add", at(1), at(2));
        count(1);
        service("lead", at(1), at(2));
        assertThat(Jars.run(released, ServiceProgram.Operator.class.getName(), at(2), at(3)))
                .contains("sum " + ++sum);
        assertThat(attempt("move", at(2)).failed(1)).contains("runs RaftKV 0.4");

        // The old leader continues the changes of the new one.
        service("add", at(2), at(4), "--read-only");
        service("lead", at(2), at(1));
        service("remove", at(1), at(4));
        assertThat(Patience.get(running.get(4).onExit()).exitValue()).isZero();
        count(1);
    }

    private void loseTheMajority() throws Exception {
        killAll();
        String plan = Run.with("", "log", "recover", folderOf(1)).succeeded();
        Run.with("", plan.substring(plan.lastIndexOf("log recover")).strip().split(" "))
                .succeeded();

        // Release 0.4 stores these changes, but cannot complete the last one.
        start(released, 1);
        start(present, 5, 6);
        service("remove", at(1), at(2));
        assertThat(attempt("add", at(1), at(5), "--wait", "500ms").failed(1)).contains("not complete");
        kill(1);

        start(present, 1);
        count(1);
        service("add", at(1), at(5));
        service("add", at(1), at(6), "--read-only");
        assertThat(service("status", at(1))).doesNotContain(at(2), at(3));
    }

    private void moveAllMembers() throws Exception {
        killAll();
        addresses.clear();
        start(present, 1, 5, 6);
        await().untilAsserted(() ->
                assertThat(attempt("status", at(1, 5, 6)).out()).contains(at(1), at(5), at(6), "run move"));

        service("move", at(1, 5, 6));
        count(6);
        assertThat(service("status", at(5)))
                .containsPattern(at(6) + ".* read-only")
                .doesNotContain("run move", "unreachable");
    }

    private void count(int member) throws Exception {
        try (var client = ServiceProgram.connect(at(member))) {
            assertThat(client.submit(1L).get()).isEqualTo(++sum);
        }
    }

    private static String service(String... arguments) {
        return attempt(arguments).succeeded();
    }

    private static Run attempt(String... arguments) {
        List<String> words = new ArrayList<>(List.of("service"));
        words.addAll(List.of(arguments));
        words.add("--timeout=60s");
        return Run.with("", words.toArray(String[]::new));
    }

    private String at(int... members) {
        return IntStream.of(members)
                .mapToObj(member -> addresses.computeIfAbsent(member, none -> "127.0.0.1:" + FreePorts.next()))
                .collect(Collectors.joining(","));
    }

    private String folderOf(int member) {
        return folder.resolve("member-" + member).toString();
    }

    private void start(List<Path> program, int... members) throws IOException {
        for (int member : members) {
            List<String> command =
                    Jars.command(program, ServiceProgram.Member.class.getName(), folderOf(member), at(member));
            running.put(
                    member,
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                    folder.resolve(member + ".log").toFile()))
                            .start());
        }
    }

    private void kill(int member) {
        running.remove(member).destroyForcibly().onExit().join();
    }
}
