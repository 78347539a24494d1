package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Run;
import io.raftkv.system.released.Zip;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.HeldPort;
import io.raftkv.testkit.Releases;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code FastTest/start.sh}. */
@Timeout(180)
@Tag("full")
class StartScriptIT {
    private static final Path SCRIPT =
            Path.of("../FastTest/start.sh").toAbsolutePath().normalize();

    @TempDir
    Path folder;

    private final int port = FreePorts.next(3);
    private Path javaHome = Path.of(System.getProperty("java.home"));

    /** The options of the script only apply to new clusters. An existing cluster may have other groups. */
    @Test
    @Tag("soak")
    void startsTheClusterWithTheMapThatItHas() throws Exception {
        Process first = start(
                "--coordinators=1",
                "--groups=2",
                "--replicas=1",
                "--shards=4",
                "--reads=lease",
                "--coordinator-port=" + port,
                "--server-port=" + (port + 1));
        String map;
        try {
            assertThat(raftkv("shell", "PUT", "hello", "world").code()).isZero();
            assertThat(raftkv("ctl", "leave", "1").code()).isZero();
            assertThat(raftkv("ctl", "wait").code()).isZero();
            map = raftkv("ctl", "query").out();
        } finally {
            end(first);
        }
        assertThat(map).contains("[2 2 2 2]");
        Process second = start();
        try {
            assertThat(raftkv("ctl", "query").out()).isEqualTo(map);
            assertThat(raftkv("shell", "GET", "hello").out()).isEqualTo("world\n");
            assertThat(raftkv("ctl", "info").out()).contains("4 shards, reads lease, ");
        } finally {
            end(second);
        }
    }

    /** The folder has a coordinator with a slot, and a server that has not joined yet. */
    @Test
    void continuesTheClusterOfTheFirstRelease() throws Exception {
        Zip.unpack(Releases.file(Releases.FIRST, "start-script.zip"), data());
        Process script =
                start("--coordinator-port=" + port, "--server-port=" + (port + 1), "--groups=1", "--replicas=1");
        try {
            assertThat(raftkv("ctl", "slots", "--service=order").out()).contains("42");
            assertThat(raftkv("shell", "PUT", "hello", "world").code()).isZero();
        } finally {
            end(script);
        }
        assertThat(data().resolve("server-" + (port + 1)).resolve("identity")).exists();
        assertThat(data()).isDirectoryNotContaining("glob:**/{server,coordinator}-0");
    }

    @Test
    void refusesAFolderWithOtherContent() throws Exception {
        Files.createDirectories(data().resolve("orders"));
        Process script = launch("--coordinator-port=" + port, "--server-port=" + (port + 1));
        try {
            assertThat(script.waitFor()).isEqualTo(1);
        } finally {
            end(script);
        }
        assertThat(folder.resolve("messages")).content().contains("holds orders and no cluster of this script");
        assertThat(data().toFile().list()).containsExactly("orders");
    }

    @Test
    @Tag("soak")
    void aCoordinatorRejoinsWhenAConnectionReleasesItsPort() throws Exception {
        end(start("--groups=0", "--coordinator-port=" + port));
        Socket connection = HeldPort.open(port);
        Process script = launch();
        try {
            try (connection) {
                awaitReady(script);
                Path log = data().resolve("logs/coordinator-" + port + ".log");
                await().until(() -> read(log).contains("an outgoing connection holds port " + port));
            }
            await().until(() -> raftkv("ctl", "query").code() == 0);
        } finally {
            end(script);
        }
    }

    @Test
    void refusesAPortAtWhichAnotherProcessListens() throws Exception {
        try (ServerSocket other = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            Process script = launch("--coordinator-port=" + other.getLocalPort(), "--groups=0");
            try {
                assertThat(script.waitFor()).isEqualTo(1);
            } finally {
                end(script);
            }
        }
        assertThat(folder.resolve("messages")).content().contains("port " + port + " is used by another process");
    }

    /** The server needs longer than the patience of the script to listen, but works all the time. */
    @Test
    @Tag("soak")
    void waitsWhileASlowServerStarts() throws Exception {
        slowDownServers("end=$(($(date +%s) + 25)); while [ \"$(date +%s)\" -lt $end ]; do i=0; "
                + "while [ $i -lt 50000 ]; do i=$((i + 1)); done; done");
        end(start(oneServerWithLittlePatience()));
        assertThat(folder.resolve("messages")).content().contains("0 of 1 shards ready");
    }

    @Test
    @Tag("soak")
    void givesUpIfAServerHangs() throws Exception {
        slowDownServers("exec sleep 600");
        Process script = launch(oneServerWithLittlePatience());
        try {
            assertThat(script.waitFor()).isEqualTo(1);
        } finally {
            end(script);
        }
        assertThat(folder.resolve("messages"))
                .content()
                .contains("the start has made no progress for 12 s", "no reply from 127.0.0.1:" + (port + 1));
    }

    private String[] oneServerWithLittlePatience() {
        return new String[] {
            "--patience=12",
            "--coordinators=1",
            "--groups=1",
            "--replicas=1",
            "--shards=1",
            "--coordinator-port=" + port,
            "--server-port=" + (port + 1)
        };
    }

    /** Lets the script find a Java that runs a shell command before each KV server. */
    private void slowDownServers(String command) throws IOException {
        Path real = Path.of(System.getProperty("java.home"));
        javaHome = folder.resolve(real.getFileName());
        Path java = Files.createDirectories(javaHome.resolve("bin")).resolve("java");
        Files.copy(real.resolve("release"), javaHome.resolve("release"));
        Files.writeString(java, """
                #!/bin/sh
                case "$*" in *'Main server '*) %s ;; esac
                exec '%s' "$@"
                """.formatted(command, real.resolve("bin/java")));
        assertThat(java.toFile().setExecutable(true)).isTrue();
    }

    /** Returns when the script has reported that the cluster is ready. */
    private Process start(String... options) throws IOException {
        return awaitReady(launch(options));
    }

    private Process awaitReady(Process process) throws IOException {
        BufferedReader out = process.inputReader(StandardCharsets.UTF_8);
        assertThat(out.readLine()).as(() -> read(folder.resolve("messages"))).isEqualTo("ready");
        return process;
    }

    private Path data() {
        return folder.resolve("data");
    }

    private Process launch(String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(SCRIPT.toString(), "--no-shell", "--data", data().toString()));
        command.addAll(List.of(options));
        command.addAll(List.of("--plain-port=0", "--admin-port=0"));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectError(folder.resolve("messages").toFile())
                .redirectInput(Path.of("/dev/null").toFile());
        builder.environment().put("JAVA_HOME", javaHome.toString());
        builder.environment().put("RAFTKV_JAVA_OPTS", JavaOptions.QUICK_COMPILER);
        return builder.start();
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static void end(Process script) throws InterruptedException {
        script.destroy();
        assertThat(script.waitFor(60, TimeUnit.SECONDS)).isTrue();
    }

    private Run raftkv(String program, String... command) {
        List<String> arguments = new ArrayList<>(List.of(program, "--coordinators", "127.0.0.1:" + port));
        arguments.addAll(List.of(command));
        return Run.with("", arguments.toArray(String[]::new));
    }
}
