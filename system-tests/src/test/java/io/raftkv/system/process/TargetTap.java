package io.raftkv.system.process;

import io.raftkv.resp.RespValue;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** Forwards commands to a server one at a time, so that a test can look at each state that the server passes. */
final class TargetTap implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
    private boolean isCut;

    /** @param observer receives the name of each command after its execution. No other command runs while a thread has the lock of the tap */
    TargetTap(int port, Consumer<String> observer) throws IOException {
        threads.submit(() -> {
            while (true) {
                Socket client = listener.accept();
                clients.add(client);
                threads.submit(() -> forward(client, port, observer));
            }
        });
    }

    /** Ends with an exception when a side closes its connection. */
    private Void forward(Socket client, int port, Consumer<String> observer) throws IOException {
        try (client;
                Socket server = new Socket(InetAddress.getLoopbackAddress(), port)) {
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            InputStream commands = new BufferedInputStream(client.getInputStream());
            InputStream replies = new BufferedInputStream(server.getInputStream());
            while (true) {
                byte[] command = read(commands);
                byte[] reply;
                synchronized (this) {
                    if (isCut || client.isClosed()) {
                        return null;
                    }
                    server.getOutputStream().write(command);
                    reply = read(replies);
                    observer.accept(RespValue.ofBytes(command).asList().get(0).asText());
                }
                client.getOutputStream().write(reply);
            }
        } finally {
            clients.remove(client);
        }
    }

    /** Returns the bytes of the next value of RESP2. */
    private static byte[] read(InputStream in) throws IOException {
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        for (int next = 0; next != '\n'; value.write(next)) {
            next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
        }
        String line = value.toString(StandardCharsets.ISO_8859_1).strip();
        if (line.matches("\\$\\d+")) {
            value.write(in.readNBytes(Integer.parseInt(line.substring(1)) + 2));
        } else if (line.matches("\\*\\d+")) {
            for (int left = Integer.parseInt(line.substring(1)); left > 0; left--) {
                value.write(read(in));
            }
        }
        return value.toByteArray();
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Closes all connections, also later ones until {@link #mend}. */
    synchronized void cut() {
        isCut = true;
        for (Socket client : clients) {
            try {
                client.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    synchronized void mend() {
        isCut = false;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        cut();
        threads.shutdownNow();
    }
}
