package io.raftkv.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.kvclient.KvClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Run;
import io.raftkv.system.tools.LocalServers.Client;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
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

/** Checks database 0. The last test shares it, and compares the findings with what the servers refuse. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("full")
class CheckTest {
    /** @param lines with semicolons between them */
    private record Case(int database, String finding, String lines) {}

    private static final List<Case> ALLOWED = Stream.of(
                    "MSET a 1 b 2;MGET a b;RENAME a c;KEYS *;DBSIZE",
                    "MULTI;DEL a b;INCR d;EXEC;RENAME d a",
                    "MULTI;GET a;DISCARD;KEYS *",
                    "SUNIONSTORE {t}a {t}b {t}c",
                    "SUNION" + " {t}a".repeat(200),
                    "SET long " + "x".repeat(5_000),
                    "SET quoted '\"... (3 more bytes) ... (9 more arguments)'",
                    "EVAL \"return redis.call('get', KEYS[1] .. 'more')\" 1 {t}",
                    "SWAPDB 2 3;FLUSHALL")
            .map(lines -> new Case(0, "", lines))
            .toList();

    private static final List<Case> REFUSED = List.of(
            new Case(0, "SUNION", "SUNION \"\\x1b[2J\\n\" b"),
            new Case(0, "ZUNION", "ZUNION 200 a" + " b".repeat(199)),
            new Case(0, "SORT", "SORT list BY weight*"),
            new Case(0, "MSETNX in MULTI", "MULTI;MSETNX a 1 b 2;EXEC"),
            new Case(0, "DBSIZE in MULTI", "MULTI;DBSIZE;EXEC"),
            new Case(0, "EVAL", "EVAL \"return 1\" 2 a b"),
            new Case(0, "GET in a script", "EVAL \"return redis.call('get', 'built')\" 1 a"),
            new Case(0, "STRLEN in a script", "EVAL \"return redis.call('strlen', 'built')\" 0"),
            new Case(0, "KEYS in a script", "EVAL \"return redis.call('keys', '*')\" 1 a"),
            new Case(0, "FLUSHDB in a script", "EVAL \"return redis.call('flushdb')\" 1 a"),
            new Case(0, "SWAPDB", "SWAPDB 0 2"),
            new Case(1, "MOVE", "MOVE a 0"),
            new Case(1, "COPY", "COPY a b DB 0"),
            new Case(1, "SELECT in MULTI", "MULTI;SELECT 0;SET a 1;EXEC"),
            new Case(1, "FLUSHALL in MULTI", "MULTI;SET a 1;FLUSHALL;EXEC"),
            new Case(1, "SELECT in a script", "EVAL \"redis.call('select', 0) return redis.call('get', 'a')\" 0"));

    private LocalServers servers;

    @BeforeAll
    void start(@TempDir Path data) throws Exception {
        servers = new LocalServers(data, "together", Map.of());
    }

    @AfterAll
    void stop() throws IOException {
        servers.close();
    }

    /** Ends the check after the traffic, as CTRL+C does. */
    private Run check(String options, Runnable traffic) {
        return servers.ctl("database check 0" + options, Map.of("watching", () -> {
            traffic.run();
            Thread.currentThread().interrupt();
        }));
    }

    /** Returns whether a reply was an error. The client uses the server that does not lead the database. */
    private boolean fails(Case sent) {
        try (Client client = servers.plain(1, sent.database)) {
            List<RespValue> replies =
                    Stream.of(sent.lines.split(";")).map(client::ask).toList();
            return replies.stream()
                    .flatMap(
                            reply -> reply instanceof RespValue.Array array ? array.items().stream() : Stream.of(reply))
                    .anyMatch(RespValue::isError);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void otherDatabasesAndTheClusterPortAreNoTraffic() throws IOException {
        try (Client cluster = servers.clusterPort();
                KvClient client = KvClient.connect(servers.config())) {
            Run run = check("", () -> {
                cluster.call("SET a 1", "EVAL \"return redis.call('del', KEYS[1])\" 1 a");
                client.async()
                        .command(ServerLink.bytes("EVAL", "return redis.call('del', KEYS[1])", "1", "b"))
                        .join();
                assertThat(fails(new Case(1, "", "SUNION a b"))).isFalse();
            });

            assertThat(run.out()).startsWith("saw no traffic in database 0");
            assertThat(run.code()).isEqualTo(ExitCode.UNKNOWN);
        }
    }

    @Test
    void allowedCommandsAreNoFinding() {
        Run run = check(" --output json", () -> assertThat(ALLOWED).noneMatch(this::fails));

        assertThat(run.out()).contains("\"refused\":[],\"gaps\":[]");
        assertThat(run.code()).isEqualTo(ExitCode.OK);
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void itFindsWhatASharedDatabaseRefuses() {
        Run run = check("", () -> {
            assertThat(REFUSED).noneMatch(this::fails);
            assertThat(fails(new Case(0, "", "SUNION c d;FLUSHALL"))).isFalse();
        });

        assertThat(run.code()).isEqualTo(ExitCode.FAILED);
        assertThat(run.out())
                .startsWith("2 x SUNION\n  example: \"SUNION\" \"\\x1b[2J\\n\" \"b\"\n")
                .contains("give the keys one hash tag");
        assertThat(run.out().lines().filter(line -> line.matches("\\d+ x .*")).map(line -> line.substring(4)))
                .containsExactlyInAnyOrderElementsOf(
                        REFUSED.stream().map(Case::finding).toList());

        assertThat(servers.ok("database share 0")).isEqualTo("database 0 is shared; it was empty");
        assertThat(ALLOWED).noneMatch(this::fails);
        assertThat(REFUSED).allMatch(this::fails);
    }
}
