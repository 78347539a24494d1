package io.raftkv.system.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.system.harness.Processes;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Readers whose replies together are many times the memory of a coordinator node. */
@Tag("full")
@Tag("soak")
class ManyReadersIT {
    private static final int READERS = 60;
    /** As many as all services may have. */
    private static final int SLOTS = 1_024;

    private static final String TEXT = "x".repeat(CoordinatorClient.MAX_SLOT_BYTES);

    @TempDir
    Path folder;

    @Test
    void allReceiveAllSlotsAndTheNodeStays() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(READERS);
        try (Processes cluster = new Processes(folder, 1, 0, 1)) {
            cluster.startCoordinators();
            cluster.awaitCoordinator();
            int port = cluster.coordinatorPorts().get(0);
            try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(cluster.coordinators()))) {
                for (int slot = 0; slot < SLOTS; slot++) {
                    client.setSlot("large", slot, TEXT, false);
                }
            }
            Callable<String> reader = () -> readAll(port);
            for (Future<String> last : threads.invokeAll(Collections.nCopies(READERS, reader))) {
                assertThat(last.get()).isEqualTo("+PONG");
            }
            assertThat(cluster.isRunning(port)).as(cluster.output(port)).isTrue();
        } finally {
            threads.shutdownNow();
        }
    }

    /** Skips the slots, because this process has no room for them either. Returns the reply behind them. */
    private static String readAll(int port) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(120_000);
            await().atMost(Duration.ofMinutes(3))
                    .pollInterval(Duration.ofMillis(100))
                    .until(() -> {
                        socket.getOutputStream().write("SLOTS large\r\n".getBytes(US_ASCII));
                        String first = line(socket);
                        assertThat(first).matches("-BUSY .*|\\*" + SLOTS);
                        return first.startsWith("*");
                    });
            long item = ("$" + TEXT.length() + "\r\n" + TEXT + "\r\n").length();
            socket.getInputStream().skipNBytes(SLOTS * item);
            socket.getOutputStream().write("PING\r\n".getBytes(US_ASCII));
            return line(socket);
        }
    }

    private static String line(Socket socket) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = socket.getInputStream().read();
                next >= 0 && next != '\n';
                next = socket.getInputStream().read()) {
            line.append((char) next);
        }
        return line.toString().strip();
    }
}
