package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.script.Script;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.system.harness.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** Shares database 3, which settings and users name by its number. The cluster has not stored the override of the server. */
@Tag("full")
@Timeout(120)
class SharedNumberTest {
    private static final String OVERRIDES = "maxmemory-policy-overrides";

    private TestCluster cluster;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        Path key = Files.writeString(
                folder.resolve("peers.pem"),
                CertificateBuilder.named("peers").selfSigned().pem());
        cluster = new TestCluster(folder, 1)
                .startCoordinator(2, Map.of("peerKey", key))
                .set("peerKey", key)
                .set("engine", "memory")
                .set(OVERRIDES, "3=allkeys-lru")
                .startAll()
                .joinInGroupsOf(1);
        cluster.run("ctl wait").succeeded();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Jedis connect(int database) {
        Jedis client = new Jedis(cluster.plain(0).host(), cluster.plain(0).port(), 60_000);
        client.select(database);
        return client;
    }

    private static void fill(Jedis client, int keys) {
        for (int i = 0; i < keys; i++) {
            client.set("key" + i, "x".repeat(50_000));
        }
    }

    @Test
    void anOverrideProtectsAtOnceAndEvictsWhenItIsSetAgain() {
        assertThat(cluster.run("ctl database share 3").err()).contains("database 3 from allkeys-lru to noeviction");
        assertThat(cluster.run("ctl status").succeeded()).contains("3=allkeys-lru is not in force");
        try (Jedis shared = connect(3);
                Jedis cache = connect(1)) {
            shared.configSet("maxmemory", "4mb");
            assertThatThrownBy(() -> fill(shared, 200)).hasMessageStartingWith("OOM");

            shared.configSet(OVERRIDES, "3=allkeys-lru");
            await().until(() -> shared.info("memory").contains("maxmemory_policy:allkeys-lru"));
            fill(shared, 200);
            assertThat(cluster.run("ctl status").succeeded()).doesNotContain("3=allkeys-lru");

            shared.flushDB();
            shared.configSet(Map.of("maxmemory-policy", "allkeys-lru", OVERRIDES, "3=noeviction"));
            fill(shared, 20);
            fill(cache, 200);
            assertThat(shared.dbSize()).isEqualTo(20);
        }
    }

    @Test
    void usersOfDatabaseZeroAreNamedAndAFoundScriptHasTheRightsOfItsCaller() {
        try (Jedis client = connect(3)) {
            client.aclSetUser("zero", "on", ">secret", "~*", "+set", "db=0");
            client.aclSetUser("both", "on", ">secret", "~*", "+evalsha", "+incr", "db=0,3");
            for (String output : List.of(
                    cluster.run("ctl database share 3").err(),
                    cluster.run("ctl status").succeeded())) {
                assertThat(output).contains("user zero lacks").doesNotContain("user both", "user default");
            }

            String script = "return redis.call(ARGV[1], KEYS[1])";
            String digest = Script.digestOf(script.getBytes(StandardCharsets.UTF_8));
            client.eval(script, 1, "a", "del");
            client.auth("both", "secret");
            assertThatThrownBy(() -> client.evalsha(digest, 1, "b", "del")).hasMessageContaining("no permissions");
            assertThat(client.evalsha(digest, 1, "b", "incr")).isEqualTo(1L);
        }
    }
}
