package io.raftkv.transfer;

import io.netty.channel.EventLoopGroup;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespLimits;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A connection to one server, whose calls wait for the reply.
 *
 * <p>Threads: any.
 */
public final class ServerLink implements AutoCloseable {
    private static final int CONNECT_MS = 2_000;
    /** Longer than a server holds a request without a leader. */
    private static final int REPLY_SECONDS = 30;

    /** DUMP returns a whole collection as one string. */
    private static final int MAX_REPLY_BYTES = 1 << 30;
    /** Without a login. */
    public static final RespClient.Options OPTIONS = RespClient.Options.DEFAULT
            .withConnectTimeoutMs(CONNECT_MS)
            .withLimits(RespLimits.DEFAULT.withMaxBulkBytes(MAX_REPLY_BYTES))
            .withMaxInFlight(1 << 20);

    private final HostPort server;
    private final RespClient client;

    private ServerLink(HostPort server, RespClient client) {
        this.server = server;
        this.client = client;
    }

    /** An error reply. */
    public static final class ErrorReply extends IOException {
        private static final long serialVersionUID = 1L;

        private final String code;

        public ErrorReply(HostPort server, RespValue.Error error) {
            super(server + ": " + error.message());
            this.code = error.code();
        }

        /** Returns the first word of the error. */
        public String code() {
            return code;
        }
    }

    /** @param options {@link #OPTIONS} with a login */
    public static ServerLink connect(EventLoopGroup loops, HostPort server, RespClient.Options options)
            throws IOException {
        return new ServerLink(server, await(server, RespClient.connect(loops, server.host(), server.port(), options)));
    }

    private static <T> T await(HostPort server, CompletableFuture<T> result) throws IOException {
        try {
            return result.get(REPLY_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for " + server);
        } catch (TimeoutException e) {
            throw new IOException(server + " did not reply within " + REPLY_SECONDS + " s", e);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            throw cause instanceof IOException known ? known : new IOException(server + ": " + cause, cause);
        }
    }

    public HostPort server() {
        return server;
    }

    boolean isOpen() {
        return client.isOpen();
    }

    /** Sends a command without waiting. */
    public CompletableFuture<RespValue> send(byte[]... command) {
        return client.send(command);
    }

    /** Waits for a reply, which may be an error. */
    public RespValue replyTo(CompletableFuture<RespValue> sent) throws IOException {
        return await(server, sent);
    }

    /**
     * Returns the reply.
     *
     * @throws ErrorReply if it is an error
     */
    public RespValue call(String... command) throws IOException {
        return call(bytes(command));
    }

    /** As {@link #call(String...)}. */
    public RespValue call(byte[]... command) throws IOException {
        return resultOf(send(command));
    }

    /** Returns the reply, which may be an error. */
    public RespValue ask(String... command) throws IOException {
        return replyTo(send(bytes(command)));
    }

    /** Waits for a reply, and {@linkplain #checked checks} it. */
    public RespValue resultOf(CompletableFuture<RespValue> sent) throws IOException {
        return checked(replyTo(sent));
    }

    /** Returns a reply of this server, or a part of one. Throws if it is an error. */
    public RespValue checked(RespValue reply) throws ErrorReply {
        if (reply instanceof RespValue.Error error) {
            throw new ErrorReply(server, error);
        }
        return reply;
    }

    /** Returns the fields of a section of INFO. */
    public Map<String, String> info(String section) throws IOException {
        Map<String, String> fields = new HashMap<>();
        call("INFO", section)
                .asText()
                .lines()
                .map(line -> line.split(":", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> fields.put(pair[0], pair[1].strip()));
        return fields;
    }

    /** Returns the id of the server's cluster. It is empty for Redis, and for a server that has not joined its cluster. */
    public String clusterId() throws IOException {
        return info("raft").getOrDefault("raft_cluster_id", "");
    }

    public static byte[] word(Object text) {
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the beginning of a key for a message, without control characters. */
    public static String shown(byte[] key) {
        String text = new String(key, 0, Math.min(key.length, 100), StandardCharsets.UTF_8);
        return "'" + text.replaceAll("\\p{Cc}", "?") + (key.length > 100 ? "...'" : "'");
    }

    public static byte[][] bytes(String... words) {
        byte[][] bytes = new byte[words.length][];
        for (int i = 0; i < words.length; i++) {
            bytes[i] = words[i].getBytes(StandardCharsets.UTF_8);
        }
        return bytes;
    }

    @Override
    public void close() {
        client.close();
    }
}
