package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.tools.ArchiveStreams;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.OpenSnapshot;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.log.CompactedException;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.archive.ArchiveSource;
import io.raftkv.transfer.archive.ArchiveSource.Mark;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Connects an archiver to a {@link SimulatedCluster}. Each call lets time pass until it has its result. Streams break at random places.
 *
 * <p>All shards have the same servers here. So this class moves the times of each shard ahead, as the clocks of another group would.
 */
final class SimulatedLogs implements ArchiveSource {
    static final int MAX_SKEW_MS = 120;

    private static final int BATCH_BYTES = 2_000;

    private final SimulatedCluster cluster;
    private final SimWorld world;
    private final Map<Integer, Integer> skews = new TreeMap<>();

    SimulatedLogs(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
    }

    private int skewOf(int shard) {
        return skews.computeIfAbsent(shard, first -> world.random.nextInt(MAX_SKEW_MS));
    }

    @Override
    public int shards() {
        return cluster.coordinator.state().shards();
    }

    @Override
    public int founders() {
        return cluster.coordinator.state().map().founders();
    }

    @Override
    public Mark mark(int shard, long index, long timeMs) throws IOException {
        List<RespValue> reply = new ArrayList<>();
        cluster.server(cluster.anyServer())
                .connect(false)
                .send("RKV.BOOKMARK SET " + shard + " archive:test " + index + " " + timeMs, reply::add);
        cluster.await("a mark gets no reply", () -> !reply.isEmpty());
        if (reply.get(0).isError()) {
            throw new IOException(reply.get(0).errorMessage());
        }
        List<RespValue> entry = reply.get(0).asRow(2);
        return new Mark(entry.get(0).asLong(), entry.get(1).asLong() + skewOf(shard));
    }

    @Override
    public List<Replica> replicas(int shard) {
        List<Replica> all = new ArrayList<>();
        cluster.servers.forEach(server -> all.add(new Server(server, shard)));
        Collections.rotate(all, world.random.nextInt(all.size()));
        return all;
    }

    @Override
    public byte[] coordinator() {
        return new byte[0];
    }

    private final class Server implements Replica {
        private final SimulatedServer server;
        private final int shard;

        Server(SimulatedServer server, int shard) {
            this.server = server;
            this.shard = shard;
        }

        private <T> T call(Function<RaftGroup, CompletionStage<T>> request) throws IOException {
            if (!server.process.alive() || shard >= server.replicas.size()) {
                throw new ConnectException(server.process + " has no replica");
            }
            CompletableFuture<T> result =
                    request.apply(server.replicas.get(shard).shard().group()).toCompletableFuture();
            cluster.await("a replica does not reply", () -> result.isDone() || !server.process.alive());
            try {
                if (server.process.alive()) {
                    return result.join();
                }
                throw new IOException(server.process + " has crashed");
            } catch (CompletionException e) {
                throw e.getCause() instanceof CompactedException ? new Compacted(e.getMessage()) : new IOException(e);
            }
        }

        @Override
        public InputStream log(long from, long to) throws IOException {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            DataOutputStream out = new DataOutputStream(bytes);
            for (long next = from, attempts = 0; next <= to && attempts < 100; attempts++) {
                long first = next;
                for (CommittedEntry entry : call(group -> group.readLog(first, BATCH_BYTES))) {
                    EntryInfo info = entry.info();
                    EntryInfo skewed = new EntryInfo(next++, info.logTimeMs(), info.clusterTimeMs() + skewOf(shard));
                    ArchiveStreams.writeEntry(out, new CommittedEntry(skewed, entry.term(), entry.commands()));
                }
            }
            return mayBreak(bytes);
        }

        @Override
        public InputStream state() throws IOException {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (OpenSnapshot snapshot = call(RaftGroup::openSnapshot)) {
                ArchiveStreams.writeState(new DataOutputStream(bytes), snapshot);
            }
            return mayBreak(bytes);
        }

        private InputStream mayBreak(ByteArrayOutputStream bytes) {
            if (!cluster.hasFaults || !world.chance(0.1)) {
                return new ByteArrayInputStream(bytes.toByteArray());
            }
            InputStream broken = new InputStream() {
                @Override
                public int read() throws IOException {
                    throw new IOException("the connection is lost");
                }
            };
            return new SequenceInputStream(
                    new ByteArrayInputStream(bytes.toByteArray(), 0, world.random.nextInt(bytes.size() + 1)), broken);
        }
    }
}
