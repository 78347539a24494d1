package io.raftkv.system.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code raftkv node} of any build on one data folder, at free ports. A new cluster has two shards. */
public class NodeProcess implements AutoCloseable {
    public static final String DEFAULT_FOLDER = "raftkv-data";

    public final int clusterPort = FreePorts.nextNode();
    public final int plainPort = FreePorts.next();

    public final Path data;
    public final Path log;
    public Process process;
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

    /** Starts the process, and does not wait. The options may begin with a file. */
    public void launch(Build build, Object... options) throws IOException {
        launchWith(JavaOptions.ofThisTest(), build, options);
    }

    /** Like {@link #launch}, with these options for the JVM. */
    public void launchWith(String javaOptions, Build build, Object... options) throws IOException {
        Files.deleteIfExists(log);
        List<Object> words = new ArrayList<>(List.of("node"));
        words.addAll(List.of(options));
        words.addAll(List.of("--port", plainPort, "--address", address(), "--dir", data.getParent(), "--shards", 2));
        if (!data.endsWith(DEFAULT_FOLDER)) {
            words.addAll(List.of("--data", data));
        }
        String[] arguments = words.stream().map(String::valueOf).toArray(String[]::new);
        isRelease = !build.equals(Build.PRESENT);
        process = build.start(log, javaOptions, arguments);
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
