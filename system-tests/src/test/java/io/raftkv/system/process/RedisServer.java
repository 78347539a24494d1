package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Processes;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A process of Redis or Valkey, with a connection to it. */
final class RedisServer implements AutoCloseable {
    final int port = FreePorts.next();
    final Path folder;
    private final List<Object> command;
    Keys keys;
    private Process process;

    /** @param folder has the files that the server loads */
    RedisServer(Peer peer, Path folder, Object... options) throws IOException {
        this.folder = Files.createDirectories(folder);
        command = new ArrayList<>(
                List.of(peer.program(), "--port", port, "--bind", "127.0.0.1", "--dir", folder, "--save", ""));
        command.addAll(List.of("--repl-diskless-sync-delay", 0, "--repl-backlog-size", "200mb"));
        command.addAll(List.of(options));
        start();
    }

    /** Kills the server, and starts it with the files that it has. */
    void restart() throws IOException {
        close();
        start();
    }

    private void start() throws IOException {
        process = new ProcessBuilder(command.stream().map(String::valueOf).toList())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
        Processes.patiently().untilAsserted(() -> {
            try (Keys probe = new Keys(port)) {
                probe.call("DBSIZE");
            } catch (RuntimeException e) {
                if (process.isAlive()) {
                    throw e;
                }
            }
        });
        assertThat(process.isAlive())
                .as(Files.readString(folder.resolve("log"), StandardCharsets.ISO_8859_1))
                .isTrue();
        keys = new Keys(port);
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    /** Waits until a section of INFO has a text. */
    void awaitInfo(String section, String text) {
        Processes.patiently().until(() -> keys.call("INFO", section).toString().contains(text));
    }

    @Override
    public void close() {
        keys.close();
        process.destroyForcibly().onExit().join();
    }
}
