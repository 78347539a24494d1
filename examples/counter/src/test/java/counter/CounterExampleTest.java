package counter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class CounterExampleTest {
    private static final String OUTPUT =
            """
            counted 1000
            without the leader, 1001
            the one that was closed caught up
            """;

    @TempDir
    Path folder;

    @Test
    @Timeout(180)
    void countsThroughACloseOfTheLeaderAndARestartOfAll() throws Exception {
        String[] args = Stream.concat(Stream.of(folder.toString()), addresses()).toArray(String[]::new);
        assertEquals(OUTPUT, run(args));
        assertEquals(OUTPUT, run(args), "what was counted before is on the disks");
        try (Stream<Path> files = Files.walk(folder.resolve("server-1/snapshots"))) {
            assertTrue(files.anyMatch(file -> file.toString().endsWith(".snap")), "a snapshot was taken");
        }
    }

    @Test
    @Timeout(180)
    void growsFromOneServerToThreeAndRestarts() throws Exception {
        assertEquals("counted 2 on [1.1, 2.1, 3.1]", new GrowthExample(folder, addresses().toList()).run());
    }

    @Test
    @Timeout(180)
    void aSessionDrawsEachTicketOnce() throws Exception {
        assertEquals(IntStream.rangeClosed(1, 100).mapToObj(Integer::toString).toList(), SessionExample.drawTickets());
    }

    private static String run(String[] args) throws Exception {
        PrintStream before = System.out;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
        try {
            CounterExample.main(args);
        } finally {
            System.setOut(before);
        }
        return out.toString(StandardCharsets.UTF_8).replace(System.lineSeparator(), "\n");
    }

    /** Returns three addresses that are free now, and that the system gives to nobody else. */
    private static Stream<String> addresses() {
        return ThreadLocalRandom.current()
                .ints(10_000, 30_000)
                .distinct()
                .filter(CounterExampleTest::isFree)
                .limit(3)
                .mapToObj(port -> "127.0.0.1:" + port);
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port)) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }
}
