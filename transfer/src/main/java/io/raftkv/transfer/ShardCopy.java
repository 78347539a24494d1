package io.raftkv.transfer;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.SlotSets;
import io.raftkv.rdb.RdbReader;
import io.raftkv.resp.Fields;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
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

    /** Makes a file of the records. This version has no checksum. */
    private static final byte[] HEAD = ServerLink.word("REDIS0004");

    private static final byte[] END = {(byte) 0xff};

    /** Between two rounds over all servers. Rounds are counted, not time, because a copy may fail after hours. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** A server has few open backups, and keeps those of a killed program for a minute. */
    private static final int OCCUPIED_ROUNDS = 90;

    /** How often all servers are asked while one replies TRYAGAIN, as during an election. */
    private static final int ROUNDS = 10;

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
        int rounds = 0;
        int occupiedRounds = 0;
        while (true) {
            boolean triesAgain = false;
            boolean isOccupied = false;
            ShardRouting routing = cluster.routing();
            for (HostPort server : ClusterServers.serversOf(routing, shard)) {
                visitor.mark();
                try (Records records = new Records(server, Feature.SPLITS.isIn(routing.level()), listener)) {
                    RdbReader.read(records, partBytes, visitor.from(0));
                    return Objects.requireNonNull(records.facts);
                } catch (ServerFailure e) {
                    visitor.withdraw();
                    last = Objects.requireNonNull(e.getCause());
                    if (last instanceof ServerLink.ErrorReply reply
                            && reply.code().equals("TRYAGAIN")) {
                        triesAgain = true;
                        isOccupied |= String.valueOf(last.getMessage()).endsWith(" open backups");
                    }
                }
            }
            if (!triesAgain || (isOccupied ? ++occupiedRounds >= OCCUPIED_ROUNDS : ++rounds >= ROUNDS)) {
                break;
            }
            Poll.pauseIo(PAUSE);
        }
        throw new IOException(
                "shard " + shard + " could not be read from any of its servers; the last failure: " + last.getMessage(),
                last);
    }

    /** The records of one server, as a file. */
    private final class Records extends PartStream {
        private final ServerParts parts;
        private final boolean canSlotsMove;
        private final Listener listener;

        private @Nullable Facts facts;
        private long keys;
        private boolean hasEnded;

        Records(HostPort server, boolean canSlotsMove, Listener listener) {
            this.parts = new ServerParts(cluster, server);
            this.canSlotsMove = canSlotsMove;
            this.listener = listener;
        }

        @Override
        byte @Nullable [] next() throws IOException {
            byte[] records;
            try {
                if (facts == null) {
                    open();
                    return HEAD;
                } else if (hasEnded) {
                    return null;
                }
                records = parts.next();
            } catch (IOException e) {
                throw new ServerFailure(e);
            }
            if (records == null) {
                hasEnded = true;
                return END;
            }
            listener.received(records, keys == 0 ? 1 : (double) parts.keys() / keys);
            return records;
        }

        /** Servers of earlier levels know no SLOTS. Their shards have all the slots that the map names. */
        private void open() throws IOException {
            List<String> open = new ArrayList<>(List.of("OPEN", Integer.toString(shard), databases));
            open.addAll(options);
            if (slots != null && canSlotsMove) {
                open.addAll(List.of("SLOTS", SlotSets.text(slots)));
            }
            Fields opened = parts.open(open);
            String served = opened.text("slots");
            facts = new Facts(
                    opened.number("index"),
                    opened.number("time"),
                    served != null ? SlotSets.parse(served) : Objects.requireNonNullElseGet(slots, BitSet::new),
                    opened.get("shared").isNull() ? ClusterServers.NONE_SHARED : (int) opened.number("shared"));
            keys = opened.number("keys");
        }

        @Override
        public void close() {
            parts.close();
        }
    }
}
