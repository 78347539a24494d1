package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.raftkv.system.harness.Build;
import io.raftkv.testkit.FreePorts;
import java.io.File;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;

/** Clients of other projects use a cluster with TLS and passwords, which {@code raftkv dev --secure} has started. */
@Tag("full")
class SecureClusterIT {
    @TempDir
    Path folder;

    private final int coordinator = FreePorts.next();
    private final HostAndPort server = new HostAndPort("127.0.0.1", FreePorts.next());
    private Process cluster;
    private String password;

    @BeforeEach
    void start() throws Exception {
        Path log = folder.resolve("log");
        cluster = Build.PRESENT.start(
                log,
                "",
                "dev",
                "--secure",
                "--no-shell",
                "-n",
                "1",
                "--data",
                folder.resolve("data").toString(),
                "--server-port",
                String.valueOf(server.getPort()),
                "--coordinator-port",
                String.valueOf(coordinator));
        await().atMost(Duration.ofSeconds(60)).until(() -> Files.readString(log).contains("\nready"));
        password = Files.readString(folder.resolve("data/password")).strip();
    }

    @AfterEach
    void stop() {
        cluster.destroy();
        cluster.onExit().join();
    }

    private Path authority() {
        return folder.resolve("data/certs/ca.pem");
    }

    private DefaultJedisClientConfig login(String user, String secret) throws Exception {
        char[] storePassword = "store".toCharArray();
        File store = folder.resolve("trusted.p12").toFile();
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(authority());
                OutputStream out = new FileOutputStream(store)) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
            trusted.store(out, storePassword);
        }
        return DefaultJedisClientConfig.builder()
                .timeoutMillis(30_000) // The first handshake of a process can take seconds.
                .sslOptions(redis.clients.jedis.SslOptions.builder()
                        .trustStoreType("PKCS12")
                        .truststore(store, storePassword)
                        .build())
                .user(user)
                .password(secret)
                .build();
    }

    @Test
    void jedisAndLettuceLogInWithTls() throws Exception {
        try (Jedis admin = new Jedis(server, login("default", password))) {
            admin.aclSetUser("shop", "on", ">secret", "~shop:*", "+@all");
        }
        try (redis.clients.jedis.RedisClusterClient shop = redis.clients.jedis.RedisClusterClient.builder()
                .nodes(Set.of(server))
                .clientConfig(login("shop", "secret"))
                .build()) {
            assertThat(shop.set("shop:1", "a")).isEqualTo("OK");
            assertThatThrownBy(() -> shop.get("other"))
                    .isInstanceOf(JedisDataException.class)
                    .hasMessageStartingWith("NOPERM");
        }
        RedisClusterClient lettuce = RedisClusterClient.create(RedisURI.builder()
                .withHost("127.0.0.1")
                .withPort(server.getPort())
                .withSsl(true)
                .withAuthentication("shop", "secret")
                .build());
        lettuce.setOptions(ClusterClientOptions.builder()
                .sslOptions(SslOptions.builder()
                        .jdkSslProvider()
                        .trustManager(authority().toFile())
                        .build())
                .build());
        try (StatefulRedisClusterConnection<String, String> connection = lettuce.connect()) {
            assertThat(connection.sync().get("shop:1")).isEqualTo("a");
        } finally {
            lettuce.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        }
    }
}
