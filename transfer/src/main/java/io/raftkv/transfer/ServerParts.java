package io.raftkv.transfer;

import io.raftkv.config.HostPort;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads one stream of {@code RKV.BACKUP} from a server, part by part. Continues where a connection breaks.
 *
 * <p>Threads: one.
 */
final class ServerParts implements AutoCloseable {
    private static final int MAX_RECONNECTS = 5;

    private final ClusterServers cluster;
    private final HostPort server;

    private @Nullable ServerLink link;
    /** The number of the stream; null until it is open. */
    private @Nullable String backup;

    private long nextPart;
    /** The reply with the next part, which the server makes while the present one is read. */
    private @Nullable CompletableFuture<RespValue> ahead;

    private long keys;

    ServerParts(ClusterServers cluster, HostPort server) {
        this.cluster = cluster;
        this.server = server;
    }

    /** Sends {@code RKV.BACKUP} with these arguments, and returns the facts about the new stream. */
    Fields open(List<String> arguments) throws IOException {
        Fields opened = Fields.of(link().call(Stream.concat(Stream.of("RKV.BACKUP"), arguments.stream())
                .toArray(String[]::new)));
        backup = Long.toString(opened.number("backup"));
        return opened;
    }

    /** Returns the next part, or null at the end. */
    byte @Nullable [] next() throws IOException {
        RespValue reply = part(nextPart++);
        if (reply.isNull()) {
            return null;
        }
        List<RespValue> fields = reply.asList();
        byte[] records = ((RespValue.Bulk) fields.get(0)).bytes();
        CRC32C sum = new CRC32C();
        sum.update(records, 0, records.length);
        if (sum.getValue() != fields.get(1).asLong()) {
            throw new IOException("the data from " + server + " were damaged on the way");
        }
        keys = fields.get(2).asLong();
        return records;
    }

    /** Returns the number of keys in the parts until now. */
    long keys() {
        return keys;
    }

    private RespValue part(long number) throws IOException {
        for (int reconnects = 0; ; reconnects++) {
            try {
                RespValue reply = link().resultOf(ahead == null ? request(number) : ahead);

                ahead = reply.isNull() ? null : request(number + 1);
                return reply;
            } catch (IOException e) {
                if (e instanceof ServerLink.ErrorReply
                        || e instanceof InterruptedIOException
                        || reconnects == MAX_RECONNECTS) {
                    throw e;
                }
                disconnect(); // The server keeps the last part.
            }
        }
    }

    private CompletableFuture<RespValue> request(long part) throws IOException {
        return link().send(ServerLink.bytes("RKV.BACKUP", "READ", Objects.requireNonNull(backup), Long.toString(part)));
    }

    private ServerLink link() throws IOException {
        if (link == null) {
            link = cluster.connect(server);
        }
        return link;
    }

    private void disconnect() {
        ahead = null;
        if (link != null) {
            link.close();
            link = null;
        }
    }

    @Override
    public void close() {
        try {
            if (backup != null && link != null) {
                link.call("RKV.BACKUP", "CLOSE", backup);
            }
        } catch (IOException e) {
            // The server releases the state by itself after a minute.
        } finally {
            disconnect();
        }
    }
}
