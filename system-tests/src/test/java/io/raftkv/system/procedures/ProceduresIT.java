package io.raftkv.system.procedures;

import static io.raftkv.system.procedures.Manual.blocks;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.Tools;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Installs the separate programs on three machines, and operates them. The commands are those of the manual, word for word. */
@Tag("full")
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("soak")
class ProceduresIT {
    private static final String FIRST = "10.0.0.1";
    private static final List<String> ADDRESSES = List.of(FIRST, "10.0.0.2", "10.0.0.3");

    private static final String REDIS_CLI =
            "redis-cli --tls --cacert /etc/raftkv/ca.pem -h $me --user ada --pass 'a long password' ";

    private Machines machines;

    /** Runs commands in a shell that has the variables of the installation. */
    private Run attempt(String address, String commands) throws Exception {
        String variables = blocks("operate/large-clusters.md", "1. Install the package")
                .get(0)
                .replaceAll("(?m)^apt-get .*$", "");
        return machines.run(address, variables.replace("me=" + FIRST, "me=" + address) + commands);
    }

    /** Returns the output of commands, each of which must succeed. */
    private String run(String address, String commands) throws Exception {
        Run result = attempt(address, "set -e\n" + commands);
        if (result.code() != 0) {
            throw new AssertionError(commands + result + "\n" + machines.logs());
        }
        return result.out();
    }

    private void runOnEach(String commands) throws Exception {
        for (String address : ADDRESSES) {
            run(address, commands);
        }
    }

    private void assertHasData() throws Exception {
        assertThat(run(FIRST, REDIS_CLI + "-c -p 7001 get shop:1\n" + REDIS_CLI + "-p 6379 get plain"))
                .isEqualTo("hello\nworld\n");
    }

    /** Returns the sum of these metrics at one moment, from the process with this port for operators. */
    private double metric(String address, int port, String... names) throws Exception {
        String login = Base64.getEncoder().encodeToString("monitor:metrics".getBytes(StandardCharsets.UTF_8));
        String page = run(address, """
                exec 3<>/dev/tcp/$me/%d
                printf 'GET /metrics HTTP/1.0\\r\\nHost: localhost\\r\\nAuthorization: Basic %s\\r\\n\\r\\n' >&3
                cat <&3
                """.formatted(port, login));
        double sum = 0;
        for (String name : names) {
            assertThat(page).contains("\n" + name + " ");
            String rest = page.split(Pattern.quote("\n" + name + " "), -1)[1];
            sum += Double.parseDouble(rest.lines().findFirst().orElseThrow());
        }
        return sum;
    }

    @BeforeAll
    @Timeout(600)
    void install(@TempDir Path folder) throws Exception {
        Tools.require("redis-cli", "redis-cli", "--version");
        machines = new Machines(folder, ADDRESSES);
        runOnEach(blocks("operate/large-clusters.md", "1. Install the package").get(0));
        run(FIRST, blocks("operate/large-clusters.md", "2. Make the keys").get(0));
        runOnEach(blocks("operate/large-clusters.md", "3. Write the settings").get(0));
        runOnEach(blocks("operate/large-clusters.md", "4. Start the cluster").get(0));
        run(FIRST, blocks("operate/large-clusters.md", "4. Start the cluster").get(1));
        assertThat(run(FIRST, String.join("", blocks("operate/large-clusters.md", "5. Make users"))))
                .isEqualTo("OK\n".repeat(5));
        assertThat(run(FIRST, REDIS_CLI + "-p 6379 set plain world")).isEqualTo("OK\n");
    }

    @AfterAll
    void switchOff() throws IOException {
        machines.close();
    }

    @Test
    @Order(1)
    void seeTheState() throws Exception {
        String status = blocks("operate/monitoring.md", "See the state of the cluster")
                .get(0)
                .lines()
                .findFirst()
                .orElseThrow();
        assertThat(run(FIRST, status)).contains("all serving", "10.0.0.3:7001");

        String logs = machines.logs();
        assertThat(logs.lines().filter(line -> line.contains(" INFO ")))
                .isNotEmpty()
                .allMatch(line -> line.matches("\\d{4}-\\d\\d-\\d\\d \\d\\d:.*"));
        assertThat(Pattern.compile("cluster ([0-9a-f-]{36})")
                        .matcher(logs)
                        .results()
                        .map(id -> id.group(1))
                        .distinct())
                .hasSize(1);
    }

    @Test
    @Order(2)
    void aFailureNamesItsCauseAndEndsTheProcedure() throws Exception {
        String withoutKey = "export RAFTKV_COORDINATORS=$me:50000,$me:50001,$me:50002\n";
        Run restart = attempt(
                FIRST,
                withoutKey
                        + blocks("operate/operations.md", "Restart servers")
                                .get(1)
                                .replace("--for 10m", "--for 3s"));
        assertThat(restart.code()).isNotZero();
        assertThat(restart.err()).contains("10.0.0.1:50000 accepts only TLS connections");
    }

    /** Both procedures mostly wait until the processes have read their files, so they run at the same time. */
    @Test
    @Order(3)
    void renewTheCertificateAndReplaceThePeerKey() throws Exception {
        FutureTask<Void> peerKey = new FutureTask<>(() -> {
            replaceThePeerKey();
            return null;
        });
        new Thread(peerKey, "peer-key").start();
        renewTheCertificate();
        peerKey.get();
    }

    private void renewTheCertificate() throws Exception {
        String expiry = "raftkv_certificate_expiry_timestamp_seconds{certificate=\"server\"}";
        String failed = "raftkv_certificate_reload_failed{certificate=\"server\"}";
        String last = ADDRESSES.get(2);
        double before = metric(last, 9110, expiry);
        assertThat(metric(last, 9110, expiry.replace("server", "ca"))).isGreaterThan(before);
        run(last, "chmod 600 /etc/raftkv/server.pem");
        Processes.patiently().until(() -> metric(last, 9110, failed) == 1);

        run(
                FIRST,
                blocks("operate/security.md", "Replace keys and certificates").get(0));
        Processes.patiently().until(() -> metric(last, 9110, expiry) > before && metric(last, 9110, failed) == 0);
        String shown = "openssl s_client -connect %s:6379 < /dev/null | openssl x509".formatted(last);
        String renewed = run(FIRST, "openssl x509 -in /etc/raftkv/server.pem");
        Processes.patiently().until(() -> run(FIRST, shown).equals(renewed));
    }

    private void replaceThePeerKey() throws Exception {
        String before = run(FIRST, "openssl x509 -in /etc/raftkv/peers.pem");
        run(
                FIRST,
                blocks("operate/security.md", "Replace keys and certificates").get(1));
        for (String address : ADDRESSES) {
            assertThat(run(address, "cat /etc/raftkv/peers.pem"))
                    .doesNotContain(before)
                    .containsOnlyOnce("BEGIN CERTIFICATE");
        }
    }

    /** The processes start with the new certificate and the new peer key, and with a new setting. */
    @Test
    @Order(4)
    void restartAllProcesses() throws Exception {
        String oldClient =
                "echo 'quit' | openssl s_client -brief -tls1_2 -CAfile /etc/raftkv/ca.pem -verify_return_error -connect $me:";
        assertThat(attempt(FIRST, oldClient + 6379).err()).contains("alert protocol version");
        runOnEach(
                "echo 'tls-protocols: TLSv1.2 TLSv1.3' | tee -a /etc/raftkv/server.yaml /etc/raftkv/coordinator.yaml");

        run(FIRST, blocks("operate/operations.md", "Restart servers").get(1));

        for (String address : ADDRESSES) {
            assertThat(machines.logs(address).lines().filter(line -> line.matches("(server|coordinator) \\S+ closed")))
                    .hasSize(2);
        }
        assertHasData();
        for (int port : List.of(6379, 7001, 50000)) {
            assertThat(attempt(FIRST, oldClient + port).err())
                    .contains("Protocol version: TLSv1.2", "Verification: OK");
            assertThat(attempt(FIRST, oldClient + port + " -servername member.raftkv")
                            .err())
                    .contains("alert protocol version");
        }
    }

    @Test
    @Order(5)
    void replaceAServerThatLostItsData() throws Exception {
        String lost = ADDRESSES.get(1);
        run(lost, "kill -9 $(cat /run/raftkv-server.pid); systemctl stop raftkv-server; rm -r /var/lib/raftkv/server");

        assertThat(run(
                        FIRST,
                        blocks("operate/recovery.md", "A data folder is lost").get(0)))
                .isEqualTo("ok\nok\n");
        // The new server takes over its leaderships now. For a moment, each of these shards has no leader.
        Processes.patiently().untilAsserted(() -> assertThat(
                        metric(lost, 9111, "raftkv_replicas{state=\"leader\"}", "raftkv_replicas{state=\"follower\"}"))
                .isEqualTo(16));
        assertHasData();
    }

    @Test
    @Order(6)
    void restoreABackup() throws Exception {
        List<String> steps =
                blocks("operate/backup.md", "Backup and restore").get(0).lines().toList();
        run(FIRST, steps.get(0) + "\n" + steps.get(1));
        assertThat(run(FIRST, REDIS_CLI + "-c -p 7001 del shop:1\n" + REDIS_CLI + "-p 6379 del plain"))
                .isEqualTo("1\n1\n");
        run(FIRST, steps.get(2));
        assertHasData();
        run(FIRST, "systemctl start raftkv-backup");
    }

    @Test
    @Order(7)
    void restoreAMoment() throws Exception {
        String archive = "/var/lib/raftkv-backup/backups";
        List<String> steps = blocks("operate/restore-to-a-moment.md", "Restore")
                .get(0)
                .replace("/backups/archive", archive)
                .lines()
                .toList();
        run(FIRST, "systemctl enable --now raftkv-archive");
        Processes.patiently().until(() -> attempt(FIRST, steps.get(0)).out().contains("\narchive "));
        String moment = Instant.now().toString();
        assertThat(run(FIRST, REDIS_CLI + "-p 6379 flushall")).isEqualTo("OK\n");
        assertThat(run(FIRST, steps.get(1).replace("10 minutes ago", moment))).startsWith("the moment: ");
        assertHasData();
    }
}
