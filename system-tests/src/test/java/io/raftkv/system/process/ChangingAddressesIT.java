package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Names get their addresses late, and change them, as those of pods do. Each process reads names from a file of its own. */
@Tag("full")
@Tag("soak")
@Timeout(600)
class ChangingAddressesIT {
    private static final List<String> HOSTS = List.of("coordinator-0", "coordinator-1", "server-0", "server-1");

    @TempDir
    Path folder;

    private final int coordinatorPort = FreePorts.next();
    private final int serverPort = FreePorts.next();
    private final String coordinators = "coordinator-0:%1$d,coordinator-1:%1$d".formatted(coordinatorPort);
    private final List<Process> nodes = new ArrayList<>();
    private final List<Process> clients = new ArrayList<>();
    private final Map<String, String> published = new HashMap<>();

    /** Of two members, both are needed. So each result proves that they have found each other. */
    @Test
    void allProgramsFindEachOtherAgain() throws Exception {
        Run.with("", "certs", folder.toString()).succeeded();
        publish("client", Map.of());
        Process waiting = client("ctl", "wait", "--leader", "--for", "3m").start();
        clients.add(waiting);
        startNodes("127.0.1.");
        assertThat(waiting.waitFor()).as(output("ctl")).isZero();
        Process join = client("ctl", "join", "1", "server-0:%1$d,server-1:%1$d".formatted(serverPort))
                .start();
        clients.add(join);
        assertThat(join.waitFor()).as(output("ctl")).isZero();

        Process shell = client("shell").start();
        clients.add(shell);
        try (Writer keyboard = shell.outputWriter(StandardCharsets.UTF_8)) {
            keyboard.write("PUT hello world\n");
            keyboard.flush();
            Processes.patiently()
                    .untilAsserted(() -> assertThat(output("shell")).isEqualTo("ok\n"));

            kill(nodes);
            startNodes("127.0.2.");
            keyboard.write("GET hello\n");
        }
        assertThat(shell.waitFor()).as(output("shell")).isZero();
        assertThat(output("shell")).isEqualTo("ok\nworld\n");
        Process complete = client("ctl", "wait", "--for", "3m").start();
        clients.add(complete);
        assertThat(complete.waitFor()).as(output("ctl")).isZero();
    }

    /** At its start, a node has only its own new address. The other addresses are published when all nodes listen. */
    private void startNodes(String network) throws IOException {
        Map<String, String> addresses = new HashMap<>();
        for (String host : HOSTS) {
            addresses.put(host, network + (addresses.size() + 1));
            Map<String, String> known = new HashMap<>(published);
            known.put(host, addresses.get(host));
            publish(host, known);
            Files.deleteIfExists(folder.resolve(host + ".log"));
            nodes.add(node(host));
        }
        for (String host : HOSTS) {
            Processes.patiently().untilAsserted(() -> assertThat(output(host)).containsPattern("(?m)^\\w+ listening "));
        }
        published.putAll(addresses);
        for (String host : HOSTS) {
            publish(host, published);
        }
        publish("client", published);
    }

    private Process node(String host) {
        String kind = host.startsWith("server")
                ? "server --listen %s:%d --coordinators %s".formatted(host, serverPort, coordinators)
                : "coordinator --listen %s:%d --members %s --shards 1".formatted(host, coordinatorPort, coordinators);
        Stream<String> files = Stream.of(
                "--data",
                folder.resolve(host).toString(),
                "--peer-key",
                folder.resolve("peers.pem").toString());
        return Build.PRESENT.start(
                folder.resolve(host + ".log"),
                javaOptions(host),
                Stream.concat(Stream.of(kind.split(" ")), files).toArray(String[]::new));
    }

    private ProcessBuilder client(String program, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Project.ROOT.resolve("bin/raftkv").toString(),
                program,
                "--coordinators",
                coordinators,
                "--peer-key",
                folder.resolve("peers.pem").toString(),
                "--timeout",
                "1m"));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("RAFTKV_JAVA_OPTS", javaOptions("client"));
        return builder.redirectErrorStream(true)
                .redirectOutput(folder.resolve(program + ".log").toFile());
    }

    private String javaOptions(String reader) {
        return JavaOptions.ofThisTest() + " -Djdk.net.hosts.file=" + folder.resolve(reader + ".hosts");
    }

    private void publish(String reader, Map<String, String> addresses) throws IOException {
        Path draft = Files.write(
                folder.resolve("hosts"),
                addresses.entrySet().stream()
                        .map(host -> host.getValue() + " " + host.getKey())
                        .toList());
        Files.move(draft, folder.resolve(reader + ".hosts"), StandardCopyOption.ATOMIC_MOVE);
    }

    private String output(String name) throws IOException {
        return Files.readString(folder.resolve(name + ".log"));
    }

    private static void kill(List<Process> processes) {
        processes.forEach(Process::destroyForcibly);
        processes.forEach(process -> process.onExit().join());
    }

    @AfterEach
    void endProcesses() {
        kill(clients);
        kill(nodes);
    }
}
