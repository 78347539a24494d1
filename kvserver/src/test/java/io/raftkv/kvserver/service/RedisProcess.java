package io.raftkv.kvserver.service;

import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A Redis or a Valkey. As a cluster of its own, it refuses commands on several hash slots as RaftKV does. */
final class RedisProcess implements AutoCloseable {
    final int port = FreePorts.next();
    private final Process process;

    /** Starts a cluster of Redis 8. */
    RedisProcess(Path folder) throws Exception {
        this(folder, true);
    }

    /** Starts a Redis 8. */
    RedisProcess(Path folder, boolean isCluster) throws Exception {
        this(Peer.REDIS_8, folder, isCluster);
    }

    RedisProcess(Peer peer, Path parent, boolean isCluster) throws Exception {
        Path folder = Files.createTempDirectory(parent, "server");
        List<String> command = List.of(
                peer.program(),
                "--port",
                Integer.toString(port),
                "--cluster-port",
                Integer.toString(FreePorts.next()),
                "--bind",
                "127.0.0.1",
                "--cluster-enabled",
                isCluster ? "yes" : "no",
                "--hz",
                "500", // Redis ends the waiting of blocking commands when its timer fires.
                "--save",
                "",
                "--dir",
                folder.toString());
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("redis.log").toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
        awaitStart(isCluster);
    }

    private void awaitStart(boolean isCluster) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        boolean hasSlots = !isCluster;
        while (true) {
            try (RawClient client = new RawClient("redis", port, 2)) {
                hasSlots = hasSlots
                        || !client.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
                                .isError();
                if (isCluster
                        ? client.call("CLUSTER", "INFO").text().contains("cluster_state:ok")
                        : client.call("PING").text().equals("PONG")) {
                    return;
                }
            } catch (IOException notStarted) {
                if (System.nanoTime() > end) {
                    throw notStarted;
                }
            }
            if (System.nanoTime() > end || !process.isAlive()) {
                throw new IllegalStateException("redis-server did not start");
            }
            Thread.sleep(20); // Redis has no event for this.
        }
    }

    @Override
    public void close() {
        process.destroy();
        process.onExit().join();
    }
}
