package io.raftkv.transfer;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.archive.ArchiveSource;
import io.raftkv.transfer.archive.ArchiveSource.Mark;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects an archiver to the servers of a cluster. It goes on while the coordinator or some servers are down.
 *
 * <p>Threads: one.
 */
public final class ShardLogs implements ArchiveSource, AutoCloseable {
    /** For this time, a server that has not replied is asked last. */
    private static final long SUSPICION_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final ClusterServers cluster;
    private final String clusterId;
    private final String bookmark;
    private final Supplier<byte[]> coordinator;
    private final Map<HostPort, Long> failedNanos = new HashMap<>();

    private ShardRouting routing;
    /** To the server that takes the marks and returns the shard map. */
    private @Nullable ServerLink link;

    /** @param coordinator see {@link #coordinator} */
    public ShardLogs(ClusterServers cluster, String clusterId, String bookmark, Supplier<byte[]> coordinator)
            throws IOException {
        this.cluster = cluster;
        this.clusterId = clusterId;
        this.bookmark = bookmark;
        this.coordinator = coordinator;
        this.routing = cluster.routing();
    }

    /** Another cluster has taken the addresses. */
    public static final class OtherCluster extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        OtherCluster(HostPort server) {
            super(server + " belongs to another cluster now. Start the command again to archive that cluster");
        }
    }

    /** Throws if the user may not read logs. Changes nothing, because no stream has the number 0. */
    public void checkRights() throws IOException {
        callAny(0, "RKV.BACKUP", "CLOSE", "0");
    }

    /** The map of a KV server may lack a new shard, so the coordinator comes first. No shard is created while it is down. */
    @Override
    public int shards() throws IOException {
        try {
            routing = cluster.routing();
        } catch (IOException down) {
            routing = ShardRouting.of(callAny(0, "ROUTING", ShardRouting.SERVICE));
        }
        return routing.map().shards();
    }

    @Override
    public int founders() {
        return routing.map().founders();
    }

    @Override
    public Mark mark(int shard, long index, long timeMs) throws IOException {
        List<RespValue> entry = callAny(
                        shard,
                        "RKV.BOOKMARK",
                        "SET",
                        Integer.toString(shard),
                        bookmark,
                        Long.toString(index),
                        Long.toString(timeMs))
                .asRow(2);
        return new Mark(entry.get(0).asLong(), entry.get(1).asLong());
    }

    /** Sends a command to the server of the last call, and after a failure to those of a shard. */
    private RespValue callAny(int shard, String... command) throws IOException {
        Iterator<HostPort> others = serversOf(shard).iterator();
        while (true) {
            if (link == null && !others.hasNext()) {
                throw new IOException("shard " + shard + " has no servers");
            }
            HostPort server = link == null ? others.next() : link.server();
            try {
                return (link == null ? connect(server) : link).call(command);
            } catch (IOException e) {
                close();
                failed(server, e);
                if (e instanceof InterruptedIOException || !others.hasNext()) {
                    throw e;
                }
            }
        }
    }

    private ServerLink connect(HostPort server) throws IOException {
        ServerLink opened = cluster.connect(server);
        link = opened;
        String id = opened.clusterId();
        if (id.isEmpty()) {
            throw new IOException(server + " has not joined its cluster yet");
        } else if (!id.equals(clusterId)) {
            throw new OtherCluster(server);
        }
        return opened;
    }

    private void failed(HostPort server, IOException why) {
        if (!(why instanceof ServerLink.ErrorReply)) {
            failedNanos.put(server, System.nanoTime());
        }
    }

    private List<HostPort> serversOf(int shard) {
        failedNanos.values().removeIf(nanos -> System.nanoTime() - nanos > SUSPICION_NANOS);
        List<HostPort> servers = new ArrayList<>();
        if (shard < routing.map().shards()) {
            servers.addAll(ClusterServers.serversOf(routing, shard));
        }
        servers.sort(Comparator.comparing(failedNanos::containsKey));
        return servers;
    }

    @Override
    public List<Replica> replicas(int shard) {
        return serversOf(shard).stream()
                .<Replica>map(server -> new Server(server, shard))
                .toList();
    }

    @Override
    public byte[] coordinator() {
        return coordinator.get();
    }

    private final class Server implements Replica {
        private final HostPort address;
        private final String shard;

        Server(HostPort address, int shard) {
            this.address = address;
            this.shard = Integer.toString(shard);
        }

        @Override
        public InputStream log(long from, long to) {
            return new Download(address, List.of("LOG", shard, Long.toString(from), Long.toString(to)));
        }

        @Override
        public InputStream state() {
            return new Download(address, List.of("STATE", shard));
        }
    }

    private final class Download extends PartStream {
        private final HostPort server;
        private final List<String> request;
        private final ServerParts parts;
        private boolean isOpen;

        Download(HostPort server, List<String> request) {
            this.server = server;
            this.request = request;
            this.parts = new ServerParts(cluster, server);
        }

        @Override
        byte @Nullable [] next() throws IOException {
            try {
                if (!isOpen) {
                    parts.open(request);
                    isOpen = true;
                }
                return parts.next();
            } catch (IOException e) {
                failed(server, e);
                boolean isCompacted =
                        e instanceof ServerLink.ErrorReply reply && reply.code().equals("COMPACTED");
                throw isCompacted ? new Compacted(FailureText.of(e)) : e;
            }
        }

        @Override
        public void close() {
            parts.close();
        }
    }

    @Override
    public void close() {
        if (link != null) {
            link.close();
            link = null;
        }
    }
}
