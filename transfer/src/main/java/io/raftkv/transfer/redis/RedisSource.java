package io.raftkv.transfer.redis;

import io.netty.channel.EventLoopGroup;
import io.raftkv.config.HostPort;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.Credentials;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.ServerLink;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A running Redis, and how to connect to it.
 *
 * <p>Threads: immutable.
 *
 * @param credentials null if it needs no password
 * @param tls null if it accepts connections without TLS
 */
public record RedisSource(
        HostPort address,
        @Nullable Credentials credentials,
        @Nullable ClientTls tls) {
    private static final int CONNECT_MS = 5_000;
    private static final int REPLY_MS = 60_000;
    private static final int MAX_LINE_BYTES = 64 << 10;

    /** Opens a connection for usual commands. */
    public ServerLink connect(EventLoopGroup loops) throws IOException {
        RespClient.Options options = ServerLink.OPTIONS.withCredentials(credentials);
        return ServerLink.connect(loops, address, tls == null ? options : options.withTls(tls));
    }

    /** Returns the nodes that have the keys: the primaries if this is a node of a Redis Cluster, otherwise only this server. */
    public Nodes nodes(EventLoopGroup loops) throws IOException {
        try (ServerLink link = connect(loops)) {
            if (!"1".equals(link.info("cluster").get("cluster_enabled"))) {
                return new Nodes(address.toString(), false, List.of(this), Collections.nCopies(KeySlot.SLOTS, this));
            }
            SortedMap<String, RedisSource> primaries = new TreeMap<>();
            RedisSource[] owners = new RedisSource[KeySlot.SLOTS];
            long slots = 0;
            for (RespValue range : link.call("CLUSTER", "SLOTS").asList()) {
                List<RespValue> fields = range.asList();
                List<RespValue> primary = fields.get(2).asList();
                String host = primary.get(0).asNullableText();
                boolean isSameHost = host == null || host.isEmpty() || host.equals("?");
                HostPort node = new HostPort(host == null || isSameHost ? address.host() : host, (int)
                        primary.get(1).asLong());
                RedisSource owner = primaries.computeIfAbsent(node.toString(), name -> at(node));
                Arrays.fill(owners, fields.get(0).asInt(), fields.get(1).asInt() + 1, owner);
                slots += fields.get(1).asLong() - fields.get(0).asLong() + 1;
            }
            if (slots != KeySlot.SLOTS) {
                throw new IOException("the nodes of the Redis Cluster at " + address + " have " + slots + " of "
                        + KeySlot.SLOTS + " hash slots; repair it first");
            }
            return new Nodes(address.toString(), true, List.copyOf(primaries.values()), List.of(owners));
        }
    }

    private RedisSource at(HostPort node) {
        return new RedisSource(node, credentials, tls);
    }

    /**
     * The servers that have the keys of a Redis.
     *
     * @param owners the server of each hash slot
     */
    public record Nodes(String name, boolean isCluster, List<RedisSource> all, List<RedisSource> owners) {
        public boolean belongTo(ClusterServers cluster) throws IOException {
            try (ServerLink link = all.get(0).connect(cluster.loops())) {
                return cluster.id().equals(link.info("raft").get("raft_cluster_id"));
            }
        }
    }

    /** Opens a connection whose bytes the caller reads. */
    Raw connectRaw() throws IOException {
        Socket socket = new Socket();
        try {
            socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_MS);
            socket.setSoTimeout(REPLY_MS);
            if (tls != null) {
                socket = tls.start(socket, address.host(), address.port());
            }
            Raw raw = new Raw(socket, new BufferedInputStream(socket.getInputStream(), 1 << 16));
            if (credentials != null) {
                raw.call("AUTH", credentials.user(), credentials.password());
            }
            return raw;
        } catch (IOException e) {
            socket.close();
            throw new IOException("Redis at " + address + " cannot be reached: " + e.getMessage(), e);
        }
    }

    /**
     * A connection on which Redis sends a snapshot and its replication stream.
     *
     * <p>Threads: one reads, one writes.
     */
    record Raw(Socket socket, InputStream in) implements AutoCloseable {
        void send(String... words) throws IOException {
            StringBuilder text = new StringBuilder("*" + words.length + "\r\n");
            for (String word : words) {
                text.append('$').append(word.getBytes(StandardCharsets.UTF_8).length);
                text.append("\r\n").append(word).append("\r\n");
            }
            socket.getOutputStream().write(text.toString().getBytes(StandardCharsets.UTF_8));
        }

        /** Sends a command and returns its reply, which is one line. */
        String call(String... words) throws IOException {
            send(words);
            String reply = line();
            if (reply.startsWith("-")) {
                throw new IOException("Redis has refused " + words[0] + ": " + reply.substring(1));
            }
            return reply;
        }

        /** Returns the next line that is not empty. Redis sends empty lines while it prepares a snapshot. */
        String line() throws IOException {
            ByteArrayOutputStream line = new ByteArrayOutputStream();
            while (true) {
                int next = in.read();
                if (next < 0) {
                    throw new EOFException("Redis has closed the connection");
                } else if (next == '\n' && line.size() > 0) {
                    return line.toString(StandardCharsets.UTF_8);
                } else if (next != '\n' && next != '\r') {
                    line.write(next);
                }
                if (line.size() > MAX_LINE_BYTES) {
                    throw new IOException("the server sends no lines; is it a Redis?");
                }
            }
        }

        @Override
        public void close() {
            try {
                socket.close();
            } catch (IOException e) {
                // Nothing depends on this connection any more.
            }
        }
    }
}
