package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Guards the speed by counts, because times are too noisy: allocated bytes, searches of the tree, and hand-overs between threads, for each warm
 * operation and for all three servers together. Background work only adds to a count, so the lowest of several rounds is taken.
 *
 * <p>If a change lowers a count, lower its limit too. The bytes are those without escape analysis, so a server with the optimizing compiler
 * allocates less.
 */
@Tag("full")
class OperationCountsTest {
    private static final int PIPELINE = 500;
    private static final int SINGLE_COMMANDS = 100;
    private static final int ROUNDS = 5;
    /** On a busy machine, more background work falls into each round. */
    private static final int MOST_ROUNDS = 50;

    private static final String VALUE = "v".repeat(100);

    /** Adds a job as the libraries for queues do: a number, a hash, a list, a marker and an event. */
    private static final String ADD_JOB = """
            local id = redis.call('INCR', KEYS[1] .. ':id') % 100
            local options = cjson.decode(ARGV[2])
            redis.call('HSET', KEYS[1] .. ':' .. id, 'data', ARGV[1], 'attempts', options.attempts, 'options', cjson.encode(options))
            redis.call('LPUSH', KEYS[1] .. ':wait', id)
            redis.call('LTRIM', KEYS[1] .. ':wait', 0, 9)
            redis.call('ZADD', KEYS[1] .. ':marker', 0, '0')
            redis.call('XADD', KEYS[1] .. ':events', 'MAXLEN', 10, '*', 'event', 'added', 'job', id)
            return redis.status_reply('OK')
            """;

    private static CountedCluster cluster;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        cluster = new CountedCluster(folder);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest(name = "{0} at the {1} port")
    @CsvSource(delimiter = '|', textBlock = """
            # pipelined: bytes | searches | hand-overs of one request in flight
            GET  | cluster |   850 | 0.15 | 0.5
            GET  | plain   |   850 | 0.25 | 0.5
            SET  | cluster |  3850 | 0.4  | 3.5
            SET  | plain   |  3150 | 0.4  | 3.5
            EVAL | cluster | 45500 | 1.5  | 3.5
            EVAL | plain   | 47000 | 1.5  | 3.5
            """)
    void noCountRises(String command, String port, int bytes, double searches, double handovers) throws Exception {
        try (Socket socket = cluster.connect(port.equals("plain"))) {
            exchange(socket, "SET", PIPELINE);
            Counts pipelined = least(socket, command, PIPELINE, new Counts(bytes, searches, 0.5));
            Counts single = least(socket, command, 1, new Counts(Double.MAX_VALUE, searches, handovers));
            System.out.printf(
                    Locale.ROOT,
                    "%s at the %s port: %.0f bytes, %.2f searches, %.2f hand-overs%n",
                    command,
                    port,
                    pipelined.bytes,
                    pipelined.searches,
                    single.handovers);

            assertThat(pipelined.bytes).as("allocated bytes").isLessThanOrEqualTo(bytes);
            assertThat(pipelined.searches).as("searches in a pipeline").isLessThanOrEqualTo(searches);
            assertThat(single.searches).as("searches of a single command").isLessThanOrEqualTo(searches);
            assertThat(single.handovers).as("hand-overs of a single command").isLessThanOrEqualTo(handovers);
            assertThat(pipelined.handovers).as("hand-overs in a pipeline").isLessThan(0.5);
        }
    }

    /** For one operation. */
    private record Counts(double bytes, double searches, double handovers) {
        boolean exceed(Counts limits) {
            return bytes > limits.bytes || searches > limits.searches || handovers > limits.handovers;
        }
    }

    private static Counts least(Socket socket, String command, int inFlight, Counts limits) throws Exception {
        int operations = inFlight == 1 ? SINGLE_COMMANDS : (command.equals("EVAL") ? 1 : 8) * PIPELINE;
        Counts least = new Counts(Double.MAX_VALUE, Double.MAX_VALUE, Double.MAX_VALUE);
        for (int round = 0; round < ROUNDS || round < MOST_ROUNDS && least.exceed(limits); round++) {
            cluster.settle();
            long handovers = CountedCluster.handovers();
            long searches = cluster.searches();
            long bytes = CountedCluster.allocatedBytes();
            for (int sent = 0; sent < operations; sent += inFlight) {
                exchange(socket, command, inFlight);
            }
            cluster.settle();
            least = new Counts(
                    lower(least.bytes, CountedCluster.allocatedBytes() - bytes, operations),
                    lower(least.searches, cluster.searches() - searches, operations),
                    lower(least.handovers, CountedCluster.handovers() - handovers, operations));
        }
        return least;
    }

    /** A sum falls if a thread has ended. Such a round does not count. */
    private static double lower(double least, long sum, int operations) {
        return sum < 0 ? least : Math.min(least, (double) sum / operations);
    }

    /** Sends a command for some keys in one piece, and checks the replies. */
    private static void exchange(Socket socket, String command, int count) throws IOException {
        StringBuilder requests = new StringBuilder();
        for (int i = 0; i < count; i++) {
            String key = "key:%08d".formatted(i);
            List<String> args =
                    switch (command) {
                        case "GET" -> List.of(command, key);
                        case "SET" -> List.of(command, key, VALUE);
                        default -> List.of(command, ADD_JOB, "1", "{queue}", VALUE, "{\"attempts\":3}");
                    };
            requests.append("*%d\r\n".formatted(args.size()));
            args.forEach(arg -> requests.append("$%d\r\n%s\r\n".formatted(arg.length(), arg)));
        }
        socket.getOutputStream().write(requests.toString().getBytes(StandardCharsets.US_ASCII));
        String expected = (command.equals("GET") ? "$100\r\n" + VALUE + "\r\n" : "+OK\r\n").repeat(count);
        assertThat(socket.getInputStream().readNBytes(expected.length()))
                .asString(StandardCharsets.US_ASCII)
                .isEqualTo(expected);
    }
}
