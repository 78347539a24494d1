package io.raftkv.system.life;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A process of Redis that runs with the redis.conf of its folder. */
final class Redis implements AutoCloseable {
    private static final String REDIS_8 = Peer.REDIS_8.program();

    final Path dir;
    final int port;
    private final String program;
    private Process process;

    Redis(Path dir, int port) throws IOException {
        this(REDIS_8, dir, port);
    }

    Redis(String program, Path dir, int port) throws IOException {
        this.program = program;
        this.dir = Files.createDirectories(dir);
        this.port = port;
    }

    void start(RedisConf conf) throws IOException {
        Path log = dir.resolveSibling(dir.getFileName() + ".log");
        process = new ProcessBuilder(program, conf.writeTo(dir).toString(), "--port", Integer.toString(port))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        await().until(() -> !process.isAlive() || Files.readString(log).contains("Ready to accept connections"));
        assertThat(process.isAlive()).as("%s", Files.readString(log)).isTrue();
    }

    /** Sends SIGTERM, on which Redis saves its keys. */
    void stop() {
        process.destroy();
        assertThat(process.onExit().join().exitValue()).isZero();
    }

    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }
}
