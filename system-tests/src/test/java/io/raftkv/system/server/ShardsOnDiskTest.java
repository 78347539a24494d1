package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.StorageEngine;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restarts servers with shards on disk, after damage and with another engine. */
@Timeout(180)
@Tag("full")
class ShardsOnDiskTest {
    private static final int KEYS = 300;

    @TempDir
    Path root;

    private static ServerConfig withEngine(TestCluster cluster, int server, StorageEngine engine) {
        return cluster.config(server).toBuilder().set("engine", engine).build();
    }

    private static void write(RoutingClient client, HostPort server, String value) throws Exception {
        for (int i = 0; i < KEYS; i++) {
            assertThat(client.call(server, "SET", "key" + i, value)).isEqualTo(RespValue.ok());
        }
    }

    private static void assertAllThere(RoutingClient client, HostPort server, String value) throws Exception {
        for (int i = 0; i < KEYS; i++) {
            assertThat(client.call(server, "GET", "key" + i)).isEqualTo(RespValue.bulk(value));
        }
    }

    @Test
    void aServerMayChangeItsEngine() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(root, 1, 2);
                RoutingClient client = new RoutingClient()) {
            String value = "none";
            for (StorageEngine engine :
                    List.of(StorageEngine.MEMORY, StorageEngine.ROCKSDB, StorageEngine.MEMORY, StorageEngine.ROCKSDB)) {
                cluster.start(0, withEngine(cluster, 0, engine));
                if (!value.equals("none")) {
                    assertAllThere(client, cluster.address(0), value);
                }
                value += " " + engine;
                write(client, cluster.address(0), value);
                cluster.stop(0);
            }
        }
    }

    @Test
    void aReplicaWithDamagedFilesGetsItsDataFromTheOthers() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(root, 3, 2);
                RoutingClient client = new RoutingClient()) {
            for (int server = 0; server < 3; server++) {
                cluster.start(server, withEngine(cluster, server, StorageEngine.ROCKSDB));
            }
            write(client, cluster.address(0), "value");
            cluster.stop(2);
            damage(root.resolve("server2").resolve("shards-on-disk"));

            cluster.start(2, withEngine(cluster, 2, StorageEngine.ROCKSDB));
            await().ignoreExceptions()
                    .untilAsserted(() -> assertThat(client.ask(cluster.address(2), "RKV.STATUS").asList().stream()
                                    .mapToLong(row -> row.asMap().get("keys").asLong())
                                    .sum())
                            .isEqualTo(KEYS));
            cluster.stop(0); // Server 2 is needed for a majority now.
            assertAllThere(client, cluster.address(2), "value");
        }
    }

    /** Changes all bytes of all pages. */
    private static void damage(Path folder) throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.walk(folder)) {
            files = all.filter(file -> file.toString().endsWith(".blob")).toList();
        }
        assertThat(files).isNotEmpty();
        for (Path file : files) {
            byte[] bytes = Files.readAllBytes(file);
            for (int i = 100; i < bytes.length - 100; i++) {
                bytes[i] ^= 1;
            }
            Files.write(file, bytes);
        }
    }
}
