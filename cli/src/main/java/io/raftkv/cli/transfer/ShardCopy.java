package io.raftkv.cli.transfer;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.SlotSets;
import io.raftkv.rdb.RdbReader;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads databases of one shard, as they were at one moment. {@code RKV.BACKUP} describes the requests.
 *
 * @param databases {@link #KEYS}, {@link #DATABASES}, or the number of a database
 * @param slots the wanted hash slots of {@link #KEYS}; null for databases, which never move
 * @param options further arguments of {@code RKV.BACKUP OPEN}
 */
public record ShardCopy(
        ClusterServers cluster,
        int shard,
        String databases,
        @Nullable BitSet slots,
        List<String> options) {
    /** The keys of cluster clients. */
    public static final String KEYS = "KEYS";
    /** All databases of clients without cluster support. */
    public static final String DATABASES = "DATABASES";

    private static final int MAX_RECONNECTS = 5;
    /** Makes a file of the records. This version has no checksum. */
    private static final byte[] HEAD = ServerLink.word("REDIS0004");

    /**
     * What was copied.
     *
     * @param index that of the last log entry whose effects are contained
     * @param timeMs the time of this entry, in ms since 1970
     * @param slots those of the wanted hash slots that the shard served then
     * @param shared the database of this shard that was shared then, and so had no keys of its own; or {@link ClusterServers#NONE_SHARED}
     */
    public record Facts(long index, long timeMs, BitSet slots, int shared) {}

    /** Receives the bytes of the records as they arrive. */
    @FunctionalInterface
    public interface Listener {
        /** @param part of this shard, from 0 to 1 */
        void received(byte[] records, double part) throws IOException;
    }

    /** Another server may do better. */
    private static final class ServerFailure extends IOException {
        private static final long serialVersionUID = 1L;

        ServerFailure(IOException cause) {
            super(cause.getMessage(), cause);
        }
    }

    /** Reads from the first server that can do it, a follower if possible. */
    public Facts read(Visitor visitor, Listener listener) throws IOException {
        return read(Source.PART_BYTES, visitor, listener);
    }

    /** As the method before, with another length of the parts of large values. */
    Facts read(int partBytes, Visitor visitor, Listener listener) throws IOException {
        Throwable last = new IOException("it has no servers");
        ShardRouting routing = cluster.routing();
        for (HostPort server : ClusterServers.serversOf(routing, shard)) {
            visitor.mark();
            try (Records records = new Records(server, Feature.SPLITS.isIn(routing.level()), listener)) {
                RdbReader.read(records, partBytes, visitor.from(0));
                return Objects.requireNonNull(records.facts);
            } catch (ServerFailure e) {
                visitor.withdraw();
                last = Objects.requireNonNull(e.getCause());
            }
        }
        throw new IOException(
                "shard " + shard + " could not be read from any of its servers; the last failure: " + last.getMessage(),
                last);
    }

    /** The records of one server, as a file. */
    private final class Records extends InputStream {
        private final HostPort server;
        private final boolean canSlotsMove;
        private final Listener listener;
        private @Nullable ServerLink link;
        private @Nullable Facts facts;
        private String backup = "";
        private long keys;
        private long nextPart;
        /** The reply with the next part, which the server makes while the present one is read. */
        private @Nullable CompletableFuture<RespValue> ahead;

        private double done;
        private boolean hasEnded;
        private ByteArrayInputStream present = new ByteArrayInputStream(HEAD);

        Records(HostPort server, boolean canSlotsMove, Listener listener) {
            this.server = server;
            this.canSlotsMove = canSlotsMove;
            this.listener = listener;
        }

        @Override
        public int read() throws IOException {
            fill();
            return present.read();
        }

        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
            fill();
            return present.read(bytes, from, length);
        }

        private void fill() throws IOException {
            while (present.available() == 0 && !hasEnded) {
                byte[] records;
                try {
                    records = next();
                } catch (IOException e) {
                    throw new ServerFailure(e);
                }
                hasEnded = records == null;
                present = new ByteArrayInputStream(records == null ? new byte[] {(byte) 0xff} : records);
                if (records != null) {
                    listener.received(records, done);
                }
            }
        }

        /** Servers of earlier levels know no SLOTS. Their shards have all the slots that the map names. */
        private void open() throws IOException {
            List<String> open = new ArrayList<>(List.of("RKV.BACKUP", "OPEN", Integer.toString(shard), databases));
            open.addAll(options);
            if (slots != null && canSlotsMove) {
                open.addAll(List.of("SLOTS", SlotSets.text(slots)));
            }
            Fields opened = Fields.of(link().call(open.toArray(String[]::new)));
            String served = opened.text("slots");
            facts = new Facts(
                    opened.number("index"),
                    opened.number("time"),
                    served != null ? SlotSets.parse(served) : Objects.requireNonNullElseGet(slots, BitSet::new),
                    opened.get("shared").isNull() ? ClusterServers.NONE_SHARED : (int) opened.number("shared"));
            backup = Long.toString(opened.number("backup"));
            keys = opened.number("keys");
        }

        /** Returns the next part, or null at the end. */
        private byte @Nullable [] next() throws IOException {
            if (facts == null) {
                open();
            }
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
            done = keys == 0 ? 1 : (double) fields.get(2).asLong() / keys;
            return records;
        }

        private RespValue part(long number) throws IOException {
            for (int reconnects = 0; ; reconnects++) {
                try {
                    RespValue reply = link().replyTo(ahead == null ? request(number) : ahead);
                    if (reply instanceof RespValue.Error error) {
                        throw new ServerLink.ErrorReply(server, error);
                    }
                    ahead = reply.isNull() ? null : request(number + 1);
                    return reply;
                } catch (IOException e) {
                    if (e instanceof ServerLink.ErrorReply || reconnects == MAX_RECONNECTS) {
                        throw e;
                    }
                    disconnect(); // The server keeps the last part.
                }
            }
        }

        private CompletableFuture<RespValue> request(long part) throws IOException {
            return link().send(ServerLink.bytes("RKV.BACKUP", "READ", backup, Long.toString(part)));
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
                if (facts != null && link != null) {
                    link.call("RKV.BACKUP", "CLOSE", backup);
                }
            } catch (IOException e) {
                // The server releases the state by itself after a minute.
            } finally {
                disconnect();
            }
        }
    }
}
