package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Processes;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Runs {@code raftkv node} of any build on one data folder, at free ports. A new cluster has two shards. */
public final class NodeProcess implements AutoCloseable {
    public final int clusterPort = FreePorts.nextNode();
    public final int plainPort = FreePorts.next();

    private final Path data;
    private final Path log;
    private Process process;
    private boolean isRelease;

    public NodeProcess(Path data) {
        this.data = data;
        this.log = data.resolveSibling(data.getFileName() + ".log");
    }

    public String address() {
        return "127.0.0.1:" + clusterPort;
    }

    public String coordinator() {
        return "127.0.0.1:" + (clusterPort + 1_000);
    }

    /** Returns the option by which a tool finds the cluster. */
    public String config() {
        return "--config=" + data.resolve("client.yaml");
    }

    /** Starts the process, and does not wait. */
    public void launch(Build build, Object... options) throws IOException {
        Files.deleteIfExists(log);
        Stream<Object> own = Stream.of(
                "node",
                "--port",
                plainPort,
                "--address",
                address(),
                "--dir",
                data.getParent(),
                "--data",
                data,
                "--shards",
                2);
        String[] arguments =
                Stream.concat(own, Stream.of(options)).map(String::valueOf).toArray(String[]::new);
        isRelease = !build.equals(Build.PRESENT);
        process = build.start(log, JavaOptions.ofThisTest(), arguments);
    }

    public void awaitStart() {
        Processes.patiently()
                .failFast(this::assertHealthy)
                .untilAsserted(() -> assertThat(log).content().contains("dashboard at"));
    }

    /** Fails if the process has ended, or if the present build has logged an error. 0.4 logs one if a client leaves after its TLS handshake. */
    public void assertHealthy() throws IOException {
        String output = Files.readString(log);
        assertThat(process.isAlive())
                .withFailMessage("the node has ended:%n%s", output)
                .isTrue();
        if (!isRelease) {
            assertThat(output).doesNotContain(" ERROR ");
        }
    }

    /** Ends a healthy process by SIGTERM. */
    public void terminate() throws IOException {
        assertHealthy();
        process.destroy();
        Processes.patiently().until(() -> !process.isAlive());
    }

    /** Ends the process as a crash does. */
    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }
}
