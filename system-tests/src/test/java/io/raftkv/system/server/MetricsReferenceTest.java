package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.GeneratedPage;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Generates docs/reference/metrics.md from the metrics of a real server and a real coordinator, and checks the files that use them. */
class MetricsReferenceTest {
    private static final String HEAD = """
            # Metrics

            [monitoring.md](../operate/monitoring.md#metrics) says which ones to watch. Labels stand in braces. Many names follow those of etcd.
            `MetricsReferenceTest` generates this page.

            Each process also has the usual metrics of the Java client of Prometheus. They depend on the JVM and the system:
            %s.
            """;
    private static final List<String> OF_JAVA =
            List.of("process_", "jvm_memory_", "jvm_buffer_pool_", "jvm_gc_", "jvm_threads_");

    private static String ofServer = "";
    private static String ofCoordinator = "";

    private record Metric(String name, Set<String> labels, String type, String meaning) {
        String row() {
            String braces = labels.isEmpty() ? "" : "{" + String.join(",", labels) + "}";
            return "| `" + name + braces + "` | " + type + " | " + meaning + " |\n";
        }
    }

    @BeforeAll
    static void scrape(@TempDir Path folder) throws Exception {
        HostPort server = TestCluster.freeAddress();
        HostPort coordinator = TestCluster.freeAddress();
        Path certificate = Files.writeString(
                folder.resolve("server.pem"),
                CertificateBuilder.named("server").selfSigned().pem());

        try (TestCluster cluster = FixedShards.cluster(folder, 1, 1);
                TestCluster node = new TestCluster(folder, 0)) {
            node.startCoordinator(1, Map.of("admin", coordinator, "tls-cert-file", certificate));
            cluster.start(
                    0,
                    cluster.config(0).toBuilder()
                            .set("admin", server)
                            .set("tls-cert-file", certificate)
                            .build());

            try (RoutingClient client = new RoutingClient()) {
                client.ask(cluster.address(0), "PING");
                client.ask(cluster.address(0), "NOCOMMAND"); // Errors are listed by code.
            }
            await().until(() -> AdminPagesTest.get(coordinator, "/readyz").equals("ok\n"));
            await().until(() -> AdminPagesTest.get(server, "/readyz").equals("ok\n"));
            ofServer = AdminPagesTest.get(server, "/metrics");
            ofCoordinator = AdminPagesTest.get(coordinator, "/metrics");
        }
    }

    @Test
    void theReferenceIsCurrent() throws IOException {
        List<Metric> servers = ownMetrics(ofServer);
        List<Metric> coordinators = ownMetrics(ofCoordinator);
        GeneratedPage.check(
                "docs/reference/metrics.md",
                HEAD.formatted(OF_JAVA.stream().map(start -> "`" + start + "*`").collect(Collectors.joining(", ")))
                        + table("All processes", servers, coordinators::contains)
                        + table("KV servers", servers, metric -> !coordinators.contains(metric))
                        + table("Coordinator nodes", coordinators, metric -> !servers.contains(metric)));
    }

    /** A metric that appears only in a certain state needs that state in {@link #scrape}. */
    @Test
    void theReferenceMissesNoMetric() throws IOException {
        Set<String> inCode = new TreeSet<>();
        for (Path module : Project.modules()) {
            try (Stream<Path> files = Files.walk(module.resolve("src"))) {
                for (Path file : files.filter(
                                path -> path.startsWith(module.resolve("src/main/java")) && Files.isRegularFile(path))
                        .toList()) {
                    inCode.addAll(
                            find("\\.(?:gauge|counter|histogram)\\(\\s*\"(raftkv_\\w+)\"", Files.readString(file)));
                }
            }
        }
        assertThat(find("(?m)^# TYPE (\\w+)", ofServer + ofCoordinator))
                .filteredOn(name -> OF_JAVA.stream().noneMatch(name::startsWith))
                .containsExactlyElementsOf(inCode);
    }

    @Test
    void aCertificateIsNamedByItsPurpose() {
        assertThat(ofServer).contains("raftkv_certificate_reload_failed{certificate=\"server\"} 0.0");
    }

    /** Otherwise a panel would stay empty, and an alert would never fire. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "packages/monitoring/alerts.yaml",
                "packages/monitoring/grafana.json",
                "docs/operate/monitoring.md"
            })
    void boardAlertsAndDocumentsUseMetricsThatExist(String file) throws IOException {
        // Histograms have no line of their own.
        Set<String> existing = find("(?m)^(?:# TYPE )?(\\w+)[ {]", ofServer + ofCoordinator);
        assertThat(find("\\b((?:raftkv|jvm|process)_[a-z0-9_]+[a-z0-9])", Files.readString(Project.ROOT.resolve(file))))
                .isNotEmpty()
                .isSubsetOf(existing);
    }

    /** Reads the metrics of RaftKV from the text format of Prometheus, in the order of their names. */
    private static List<Metric> ownMetrics(String text) {
        List<Metric> metrics = new ArrayList<>();
        for (String name : find("(?m)^# TYPE (raftkv_\\w+)", text)) {
            // Each bucket of a histogram has the label le, and its count does not.
            String samples = String.join(",", find("(?m)^" + name + "(?:_count)?\\{(.*)}", text));
            metrics.add(new Metric(
                    name, find("(\\w+)=\"", samples), comment("TYPE", name, text), comment("HELP", name, text)));
        }
        return metrics;
    }

    private static String comment(String kind, String name, String text) {
        Set<String> found = find("(?m)^# " + kind + " " + name + " (.+)", text);
        assertThat(found).as("%s of %s", kind, name).hasSize(1);
        return found.iterator().next();
    }

    private static String table(String heading, List<Metric> metrics, Predicate<Metric> belongs) {
        return "\n## " + heading + "\n\n| metric | type | meaning |\n|---|---|---|\n"
                + metrics.stream().filter(belongs).map(Metric::row).collect(Collectors.joining());
    }

    /** Returns the first group of all matches, sorted. */
    private static Set<String> find(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
