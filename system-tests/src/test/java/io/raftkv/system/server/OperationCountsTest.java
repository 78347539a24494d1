package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Guards the speed by counts, because times are too noisy: allocated bytes, searches of the tree, and hand-overs between threads, for each warm
 * operation and for all three servers together. Background work only adds to a count, so the lowest of several rounds is taken.
 *
 * <p>If a change lowers a count, lower its limit too. A single command pays for whole iterations of Raft, and their number varies.
 * The bytes are those without escape analysis, so a server with the optimizing compiler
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

    @TempDir
    static Path folder;

    private static CountedCluster cluster;
    private static int loopsOfCluster;

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
            cluster = null;
        }
    }

    /** The counts cover all threads, so one cluster runs at a time. */
    private static void start(int loops) throws Exception {
        if (cluster == null || loops != loopsOfCluster) {
            stop();
            cluster = new CountedCluster(Files.createTempDirectory(folder, "cluster"), loops);
            loopsOfCluster = loops;
        }
    }

    @ParameterizedTest(name = "{0} at the {1} port, {2} loops")
    @CsvSource(delimiter = '|', textBlock = """
            # loops | searches | bytes in a pipeline | a single command: bytes | hand-overs
            GET  | cluster | 1 | 0.15 |   850 | 16000 | 0.5
            GET  | plain   | 1 | 0.25 |   800 | 15500 | 0.5
            SET  | cluster | 1 | 0.4  |  3850 | 36000 | 3.5
            SET  | plain   | 1 | 0.4  |  3100 | 39000 | 3.5
            EVAL | cluster | 1 | 1.5  | 45500 | 80000 | 3.5
            EVAL | plain   | 1 | 1.5  | 43500 | 82000 | 3.5
            GET  | cluster | 2 | 0.15 |  1100 | 19000 | 0.5
            GET  | plain   | 2 | 0.25 |   850 | 18000 | 0.5
            SET  | cluster | 2 | 0.4  |  4150 | 40000 | 3.5
            SET  | plain   | 2 | 0.4  |  3250 | 43000 | 3.5
            """)
    void noCountRises(
            String command, String port, int loops, double searches, int bytes, int singleBytes, double handovers)
            throws Exception {
        start(loops);
        // Connections get the loops in turn, so one of them has another loop than the shard.
        for (int connection = 0; connection < loops; connection++) {
            try (Socket socket = cluster.connect(port.equals("plain"))) {
                exchange(socket, "SET", VALUE, PIPELINE);
                check(socket, command, PIPELINE, new Counts(bytes, searches, 0.5));
                check(socket, command, 1, new Counts(singleBytes, searches, handovers));
            }
        }
    }

    /**
     * The arrays that hold a value. For a write: the argument, the encoded write, that with its allowance, the entry, four frames, and the
     * argument on each replica. Pages may need new memory too.
     */
    @ParameterizedTest(name = "{0} of {1} bytes")
    @CsvSource({"GET, 1000000, 1.1", "SET, 1000000, 15"})
    void largeValuesAreSeldomCopied(String command, int bytes, double copies) throws Exception {
        start(cluster == null ? 1 : loopsOfCluster);
        String value = "v".repeat(bytes);
        try (Socket socket = cluster.connect(true)) {
            exchange(socket, "SET", value, 1);
            double least = Double.MAX_VALUE;
            for (int round = 0; round < MOST_ROUNDS && least > copies; round++) {
                long before = CountedCluster.allocatedBytes();
                exchange(socket, command, value, 1);
                if (command.equals("SET")) {
                    cluster.settle();
                }
                least = lower(least, CountedCluster.allocatedBytes() - before, bytes);
            }
            System.out.printf(Locale.ROOT, "%s of %d bytes: %.1f copies%n", command, bytes, least);
            assertThat(least).isLessThanOrEqualTo(copies);
        }
    }

    /** For one operation. */
    private record Counts(double bytes, double searches, double handovers) {
        boolean exceed(Counts limits) {
            return bytes > limits.bytes || searches > limits.searches || handovers > limits.handovers;
        }

        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%.0f bytes, %.2f searches, %.2f hand-overs", bytes, searches, handovers);
        }
    }

    private static void check(Socket socket, String command, int inFlight, Counts limits) throws Exception {
        Counts least = least(socket, command, inFlight, limits);
        System.out.println(command + ", " + inFlight + " in flight: " + least);
        assertThat(least.exceed(limits))
                .withFailMessage("%d in flight: %s; allowed are %s", inFlight, least, limits)
                .isFalse();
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
                exchange(socket, command, VALUE, inFlight);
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
    private static void exchange(Socket socket, String command, String value, int count) throws IOException {
        StringBuilder requests = new StringBuilder();
        for (int i = 0; i < count; i++) {
            String key = "key:%08d".formatted(i);
            List<String> args =
                    switch (command) {
                        case "GET" -> List.of(command, key);
                        case "SET" -> List.of(command, key, value);
                        default -> List.of(command, ADD_JOB, "1", "{queue}", value, "{\"attempts\":3}");
                    };
            requests.append("*%d\r\n".formatted(args.size()));
            args.forEach(arg -> requests.append("$%d\r\n%s\r\n".formatted(arg.length(), arg)));
        }
        socket.getOutputStream().write(requests.toString().getBytes(StandardCharsets.US_ASCII));
        String expected =
                (command.equals("GET") ? "$" + value.length() + "\r\n" + value + "\r\n" : "+OK\r\n").repeat(count);
        assertThat(socket.getInputStream().readNBytes(expected.length()))
                .asString(StandardCharsets.US_ASCII)
                .isEqualTo(expected);
    }
}
