package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Limits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the replies to random pipelines, their lines of MONITOR and their statistics with those of Redis. The commands change the mode of
 * their connection, or are refused in some mode. {@code -Dconnection.pipelines=10000} runs more of them.
 */
@Tag("full")
class ConnectionDifferenceTest {
    private static final int PIPELINES = Integer.getInteger("connection.pipelines", 300);
    private static final int LENGTH = 12;

    private static final List<String> IN_TRANSACTION = commands("""
            MULTI;EXEC;EXEC x;DISCARD;DISCARD x;WATCH k;UNWATCH;RESET;RESET x;PING;GET;GET k;INCR k;PUBLISH other m;NONSENSE;\
            CLIENT NONSENSE;CLIENT SETNAME a;CLIENT GETNAME""");
    /** With those that RaftKV cannot queue. */
    private static final List<String> ALL =
            Stream.concat(IN_TRANSACTION.stream(), commands("""
                    SUBSCRIBE c;UNSUBSCRIBE;PSUBSCRIBE c*;PUNSUBSCRIBE;HELLO 2;HELLO 3;AUTH limited secret;\
                    CLIENT REPLY ON;CLIENT REPLY OFF;CLIENT REPLY SKIP""").stream()).toList();

    @TempDir
    Path folder;

    private static List<String> commands(String withSemicolons) {
        return List.of(withSemicolons.split(";"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repliesAreThoseOfRedis(boolean isCluster) throws Exception {
        try (FakeServer server = new FakeServer(1);
                RedisProcess redis = new RedisProcess(folder, isCluster)) {
            int port = isCluster ? server.port() : server.plainPort();
            for (int each : List.of(redis.port, port)) {
                assertThat(replies(each, commands("ACL SETUSER limited on >secret ~* &* +@all -incr -ping -discard")))
                        .startsWith("+OK");
            }
            try (RawClient ourMonitor = monitor(port);
                    RawClient theirMonitor = monitor(redis.port)) {
                for (int seed = 0; seed < PIPELINES; seed++) {
                    List<String> pipeline = pipeline(new Random(seed));

                    assertThat(replies(port, pipeline))
                            .as("replies of seed %d: %s", seed, pipeline)
                            .isEqualTo(replies(redis.port, pipeline));
                    // The commands on the connection follow the others of their transaction.
                    assertThat(lines(ourMonitor))
                            .as("MONITOR of seed %d: %s", seed, pipeline)
                            .containsExactlyInAnyOrderElementsOf(lines(theirMonitor));
                }
            }
            assertThat(errorCounts(port)).isNotEmpty().containsExactlyInAnyOrderElementsOf(errorCounts(redis.port));
        }
    }

    @Test
    void refusalsEndOrSpoilATransactionAndAreCounted() throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 1 << 20));
                RawClient client = new RawClient("client", server.plainPort(), 2)) {
            assertThat(client.call("EXEC", "x").text()).startsWith("EXECABORT");
            assertThat(client.call("MULTI")).hasToString("+OK");
            assertThat(client.call("RESET", "x").text()).startsWith("ERR wrong number");
            assertThat(client.call("PING")).hasToString("+QUEUED");
            assertThat(client.call("EXEC", "x".repeat(20 << 20)).text()).startsWith("EXECABORT");

            assertThat(client.call("INFO", "all").text())
                    .containsPattern("cmdstat_exec:calls=0,.*rejected_calls=2,")
                    .containsPattern("cmdstat_reset:calls=0,.*rejected_calls=1,");
        }
    }

    /** Returns the lines of INFO that count errors, without the calls and their times. */
    private static List<String> errorCounts(int port) throws IOException {
        try (RawClient client = new RawClient("client", port, 2)) {
            return client.call("INFO", "errorstats", "commandstats")
                    .text()
                    .lines()
                    .filter(line -> line.contains("stat_") && !line.endsWith("rejected_calls=0,failed_calls=0"))
                    .map(line -> line.replaceFirst(":calls=.*,rejected", ":rejected"))
                    .toList();
        }
    }

    private static RawClient monitor(int port) throws IOException {
        RawClient monitor = new RawClient("monitor", port, 2);
        assertThat(monitor.call("MONITOR")).hasToString("+OK");
        return monitor;
    }

    /** Returns the commands of one pipeline that a monitor shows. */
    private static List<String> lines(RawClient monitor) throws IOException {
        List<String> lines = new ArrayList<>();
        do {
            lines.add(monitor.receive(1).getFirst().text().replaceFirst("^[^]]*] ", ""));
        } while (!lines.getLast().endsWith("\"end\""));
        return lines;
    }

    private static List<String> pipeline(Random random) {
        List<String> pipeline = new ArrayList<>();
        List<String> choices = ALL;
        while (pipeline.size() < LENGTH) {
            String command = choices.get(random.nextInt(choices.size()));
            pipeline.add(command);
            choices = switch (command) {
                case "MULTI" -> IN_TRANSACTION;
                case "EXEC", "RESET" -> ALL;
                default -> choices;
            };
        }
        return pipeline;
    }

    /** Returns all that a new connection receives, without the fields of HELLO. */
    private static List<String> replies(int port, List<String> pipeline) throws IOException {
        try (RawClient client = new RawClient("client", port, 2)) {
            client.send(Stream.concat(pipeline.stream(), commands("RESET;ECHO end").stream())
                    .map(command -> RawClient.command(command.split(" ")))
                    .toList());
            List<String> values = new ArrayList<>();
            do {
                String value = client.receive(1).getFirst().toString();
                values.add(value.contains("\"proto\"") ? "HELLO" : value);
            } while (!values.getLast().equals("\"end\""));
            return values;
        }
    }
}
