package io.raftkv.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.OwnThread;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
class HandshakeSocketTest {
    private static final Semaphore TURNS = HandshakeSocket.TURNS;
    private static final int ALL = Tls13.COMPUTING;

    private static final class Listener extends ServerSocket {
        Listener() throws IOException {
            super(0, 1, InetAddress.getLoopbackAddress());
        }

        HandshakeSocket next() throws IOException {
            HandshakeSocket socket = new HandshakeSocket();
            implAccept(socket);
            return socket;
        }
    }

    private static CompletableFuture<Integer> read(InputStream in) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return in.read();
                    } catch (IOException e) {
                        return -1;
                    }
                },
                OwnThread::start);
    }

    @Test
    void hasATurnOnlyWhileItComputes() throws Exception {
        try (Listener listener = new Listener();
                Socket stranger = new Socket(listener.getInetAddress(), listener.getLocalPort());
                HandshakeSocket accepted = listener.next()) {
            accepted.begin();
            assertThat(TURNS.availablePermits()).isEqualTo(ALL - 1);
            CompletableFuture<Integer> first = read(accepted.getInputStream());
            TURNS.acquire(ALL); // The others can compute meanwhile.
            stranger.getOutputStream().write(1);
            while (!TURNS.hasQueuedThreads()) {
                Thread.onSpinWait();
            }
            assertThat(first).isNotDone();
            TURNS.release(ALL);
            assertThat(first.get()).isEqualTo(1);
            assertThat(TURNS.availablePermits()).isEqualTo(ALL - 1);

            accepted.end();
            TURNS.acquire(ALL);
            try {
                stranger.getOutputStream().write(2);
                assertThat(read(accepted.getInputStream()).get()).isEqualTo(2);
            } finally {
                TURNS.release(ALL);
            }
        }
    }
}
