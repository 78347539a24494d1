package io.raftkv.testing;

import io.raftkv.config.HostPort;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The network between the clients and one coordinator node. Passes each request on, unless its client is cut off.
 *
 * <p>Threads: any. Each connection has a thread for each direction. Both end when the client or the node closes the connection.
 */
final class Relay implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

    /** Its reply has the addresses of the nodes, at which a client would bypass the relays. */
    private static final String WATCH_NODES = "COORD.WATCH";

    private final HostPort node;
    private final Partitions partitions;
    private final ServerSocket listener;
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "raftkv-testing-relay");
        thread.setDaemon(true);
        return thread;
    });

    Relay(HostPort node, Partitions partitions) throws IOException {
        this.node = node;
        this.partitions = partitions;
        listener = Sandbox.listen(0);
        threads.execute(this::accept);
    }

    HostPort address() {
        return new HostPort(Sandbox.HOST, listener.getLocalPort());
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                threads.execute(() -> serve(client));
            }
        } catch (IOException e) {
            if (!listener.isClosed()) {
                LOG.error("the address {} of a testing coordinator accepts no more clients", address(), e);
            }
        } finally {
            threads.shutdown();
        }
    }

    private void serve(Socket client) {
        Runnable connection = () -> close(client);
        try (client;
                Socket server = new Socket(node.host(), node.port())) {
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            threads.execute(() -> passReplies(server, client));
            InputStream in = new BufferedInputStream(client.getInputStream());
            OutputStream out = server.getOutputStream();
            for (List<String> request = read(in); partitions.admits(connection, request); request = read(in)) {
                // Clients accept the error for an unknown command, and keep their configured addresses.
                write(out, request.equals(List.of(WATCH_NODES)) ? List.of(WATCH_NODES + ".OFF") : request);
            }
        } catch (IOException | RejectedExecutionException e) {
            LOG.debug("a connection to {} has ended: {}", node, e.toString());
        } finally {
            partitions.closed(connection);
        }
    }

    private void passReplies(Socket server, Socket client) {
        try (client) {
            server.getInputStream().transferTo(client.getOutputStream());
        } catch (IOException e) {
            LOG.debug("a connection to {} has ended: {}", node, e.toString());
        }
    }

    /** Reads an array of bulk strings, with one char for each byte. */
    private static List<String> read(InputStream in) throws IOException {
        List<String> words = new ArrayList<>();
        for (int rest = readLength(in, '*'); rest > 0; rest--) {
            words.add(new String(in.readNBytes(readLength(in, '$')), StandardCharsets.ISO_8859_1));
            in.skipNBytes(2);
        }
        return words;
    }

    private static int readLength(InputStream in, char type) throws IOException {
        if (in.read() != type) {
            throw new EOFException("no further request in RESP");
        }
        int length = 0;
        for (int digit = in.read(); digit != '\r'; digit = in.read()) {
            if (digit < '0' || digit > '9' || length >= Integer.MAX_VALUE / 10) {
                throw new ProtocolException("a request has an invalid length");
            }
            length = 10 * length + digit - '0';
        }
        in.skipNBytes(1);
        return length;
    }

    private static void write(OutputStream out, List<String> words) throws IOException {
        StringBuilder request = new StringBuilder("*" + words.size() + "\r\n");
        words.forEach(word -> request.append("$" + word.length() + "\r\n" + word + "\r\n"));
        out.write(request.toString().getBytes(StandardCharsets.ISO_8859_1));
    }

    private static void close(Socket client) {
        try {
            client.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
