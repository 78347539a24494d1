package io.raftkv.kvserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.net.tls.CertificateBuilder;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads the pages for operators of real servers and of a real coordinator. */
class AdminPagesTest {
    private static final Duration LONGEST = Duration.ofSeconds(20);
    private static final Pattern METRIC = Pattern.compile("\\b(?:raftkv|jvm|process)_[a-z0-9_]+[a-z0-9]");

    @TempDir
    Path folder;

    private final HttpClient http = HttpClient.newHttpClient();

    private String get(HostPort address, String page) {
        try {
            URI uri = URI.create("http://" + address + page);
            return http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString())
                    .body();
        } catch (IOException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    @Test
    void aServerIsReadyWhileItsShardsHaveLeaders() throws IOException {
        List<HostPort> admin = List.of(FreePorts.nextAddress(), FreePorts.nextAddress(), FreePorts.nextAddress());
        try (TestCluster cluster = new TestCluster(folder, 3, 2)) {
            for (int i = 0; i < 3; i++) {
                cluster.start(
                        i,
                        cluster.config(i).toBuilder().set("admin", admin.get(i)).build());
            }
            for (HostPort server : admin) {
                await().until(() -> get(server, "/readyz").equals("ok\n"));
                await().until(() -> get(server, "/readyz/plain").equals("ok\n"));
            }
            await().until(() -> get(admin.get(0), "/readyz?verbose").equals("[+]2 shards ok\n"));
            cluster.stop(1);
            cluster.stop(2);
            await().until(() -> get(admin.get(0), "/readyz")
                    .equals("[-]shard 0: no leader\n[-]shard 1: no leader\n[+]0 shards ok\n"));
            assertThat(get(admin.get(0), "/metrics"))
                    .contains("\nraftkv_server_has_leader 0.0\n", "\nraftkv_replicas{state=\"leaderless\"} 2.0\n");
            assertThat(get(admin.get(0), "/readyz/server")).startsWith("[-]shard 0: no leader");
            assertThat(get(admin.get(0), "/readyz/plain")).startsWith("[-]plain port");
            assertThat(get(admin.get(0), "/livez")).isEqualTo("ok\n"); // A restart would not help.
        }
    }

    /** Otherwise a panel would stay empty, and an alert would never fire. */
    @Test
    void boardAlertsAndDocumentsUseMetricsThatExist() throws Exception {
        HostPort server = FreePorts.nextAddress();
        HostPort coordinator = FreePorts.nextAddress();
        Path certificate = Files.writeString(
                folder.resolve("server.pem"),
                CertificateBuilder.named("server").selfSigned().pem());
        CoordinatorConfig config = CoordinatorConfig.builder()
                .set("ip", FreePorts.nextAddress())
                .set("member", List.of())
                .set("clusterSize", 1)
                .set("clusterName", "metrics-" + coordinator.port())
                .set("data", folder.resolve("coordinator"))
                .set("admin", coordinator)
                .set("tls-cert-file", certificate)
                .build();
        String metrics;
        try (TestCluster cluster = new TestCluster(folder, 1, 1);
                Coordinator node = Coordinator.start(config)) {
            cluster.start(
                    0,
                    cluster.config(0).toBuilder()
                            .set("admin", server)
                            .set("tls-cert-file", certificate)
                            .build());
            assertThat(get(server, "/metrics"))
                    .contains("raftkv_certificate_reload_failed{certificate=\"server\"} 0.0");
            assertThat(node.awaitReady(LONGEST)).isTrue();
            try (RoutingClient client = new RoutingClient()) {
                client.ask(cluster.address(0), "PING");
                client.ask(cluster.address(0), "NOCOMMAND"); // Errors are listed by code.
            }
            await().until(() -> get(coordinator, "/readyz").equals("ok\n"));
            metrics = get(server, "/metrics") + get(coordinator, "/metrics");
        }
        List<String> missing = new ArrayList<>();
        for (String file :
                List.of("packages/monitoring/alerts.yaml", "packages/monitoring/grafana.json", "docs/monitoring.md")) {
            TreeSet<String> used = new TreeSet<>();
            Matcher names = METRIC.matcher(Files.readString(Path.of("..", file)));
            while (names.find()) {
                used.add(names.group());
            }
            assertThat(used).isNotEmpty();
            used.stream()
                    .filter(name -> !Pattern.compile(
                                    "(?m)^(# TYPE )?" + name + "[ {]") // Histograms have no line of their own.
                            .matcher(metrics)
                            .find())
                    .forEach(name -> missing.add(file + ": " + name));
        }
        assertThat(missing).isEmpty();
    }
}
