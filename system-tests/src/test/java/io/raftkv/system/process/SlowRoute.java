package io.raftkv.system.process;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Forwards connections to a server. Delays a request with a certain word until {@link #deliver}, also if its client has left. */
final class SlowRoute implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final CountDownLatch delayed = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);
    private final CountDownLatch delivered = new CountDownLatch(1);

    SlowRoute(int port, String word) throws IOException {
        threads.submit(() -> {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
                threads.submit(() -> forward(client, server, word));
            }
        });
    }

    private boolean forward(Socket client, Socket server, String word) throws Exception {
        boolean hasWaited = false;
        try (client;
                server) {
            var replies = threads.submit(() -> server.getInputStream().transferTo(client.getOutputStream()));
            InputStream requests = client.getInputStream();
            byte[] bytes = new byte[1 << 16];
            for (int length; (length = requests.read(bytes)) > 0; ) {
                if (new String(bytes, 0, length, StandardCharsets.ISO_8859_1).contains(word)) {
                    hasWaited = true;
                    delayed.countDown();
                    released.await();
                }
                server.getOutputStream().write(bytes, 0, length);
            }
            server.shutdownOutput();
            return replies.get() > 0;
        } finally {
            if (hasWaited) {
                delivered.countDown();
            }
        }
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    void awaitDelay() throws InterruptedException {
        delayed.await();
    }

    /** Returns when the connection of the delayed request has ended. Its client must have left. */
    void deliver() throws InterruptedException {
        released.countDown();
        delivered.await();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
    }
}
