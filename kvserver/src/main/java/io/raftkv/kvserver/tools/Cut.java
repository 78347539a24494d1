package io.raftkv.kvserver.tools;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.protocol.SlotSets;
import io.raftkv.rdb.RdbWriter;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * One attempt to read all databases of the plain port as they are at one moment (docs/adr/0046). If they lie in several shards, the leaders
 * hold the writes, freeze their states, and confirm that each hold has lasted. Each of these steps ends in all shards before the next begins.
 *
 * <p>Threads: one, which blocks.
 */
final class Cut implements AutoCloseable {
    private static final long STEP_SECONDS = 10;
    /** A server may first encode a large value. */
    private static final long PART_SECONDS = 5L * BackupStream.PATIENCE_SECONDS;

    private static final long KEEP_OPEN_NANOS = TimeUnit.SECONDS.toNanos(BackupStream.PATIENCE_SECONDS / 6);

    private final ShardTable table;
    private final EventLoop loop;
    private final String owner = Long.toString(ThreadLocalRandom.current().nextLong(Long.MAX_VALUE));
    private final Map<HostPort, Server> servers = new LinkedHashMap<>();
    /** The replies to FREEZE. */
    private final Map<Server, CompletableFuture<RespValue>> streams = new LinkedHashMap<>();

    private boolean holds;

    private static final class Server {
        final RespClient client;
        final List<String> shards = new ArrayList<>();

        Server(RespClient client) {
            this.client = client;
        }
    }

    Cut(ShardTable table, EventLoop loop) {
        this.table = table;
        this.loop = loop;
    }

    /**
     * Freezes the shards. They contain all writes that were acknowledged before the call.
     *
     * @param shared the shared database as the engine numbers it, or 0
     */
    void freeze(BitSet shards, int shared) throws IOException, InterruptedException {
        boolean needsHold = shards.cardinality() > 1;
        for (int shard : shards.stream().toArray()) {
            HostPort address = needsHold || table.group(shard) == null ? leaderOf(shard) : table.self();
            connect(address).shards.add(Integer.toString(shard));
        }
        if (needsHold) {
            holds = true;
            awaitAll(sendForEachShard("HOLD"));
        }
        for (Server server : servers.values()) {
            Stream<String> head = Stream.of("RKV.CUT", "FREEZE", Integer.toString(shared));
            streams.put(
                    server,
                    server.client.send(
                            Stream.concat(head, server.shards.stream()).toArray(String[]::new)));
        }
        List<RespValue> frozen = awaitAll(streams.values());
        if (needsHold) {
            holds = false;
            awaitAll(sendForEachShard("RELEASE"));
        }
        if (shared != 0 && !haveEachSlotOnce(frozen)) {
            throw new IOException("keys were on their way between two shards");
        }
    }

    private HostPort leaderOf(int shard) throws IOException {
        try {
            return ShardLeaders.addressOf(table, shard);
        } catch (CommandException e) {
            throw new IOException(e.reply().errorMessage(), e);
        }
    }

    private Server connect(HostPort address) throws IOException, InterruptedException {
        Server server = servers.get(address);
        if (server == null) {
            server = new Server(
                    await(table.peers().connect(loop, address, PeerConnector.PATIENT.withProtocol(3)), STEP_SECONDS));
            servers.put(address, server);
        }
        return server;
    }

    private List<CompletableFuture<RespValue>> sendForEachShard(String step) {
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        for (Server server : servers.values()) {
            server.shards.forEach(shard -> replies.add(server.client.send("RKV.CUT", step, owner, shard)));
        }
        return replies;
    }

    private static boolean haveEachSlotOnce(List<RespValue> frozen) {
        BitSet all = new BitSet();
        for (RespValue facts : frozen) {
            for (BitSet slots : Fields.of(facts).list("slots", text -> SlotSets.parse(text.asText()))) {
                if (all.intersects(slots)) {
                    return false;
                }
                all.or(slots);
            }
        }
        return all.equals(SlotSets.all());
    }

    /** Writes the records of the frozen shards, server by server. */
    void copyTo(RdbWriter out) throws IOException, InterruptedException {
        var waiting = new ArrayDeque<>(streams.entrySet());
        long keptNanos = System.nanoTime();
        while (!waiting.isEmpty()) {
            var stream = waiting.remove();
            long number = 0;
            for (RespValue part = read(stream, number); !part.isNull(); part = read(stream, ++number)) {
                out.write(BackupStream.recordsOf(part));
                if (System.nanoTime() - keptNanos > KEEP_OPEN_NANOS) {
                    keptNanos = System.nanoTime();
                    for (var other : waiting) {
                        read(other, -1); // Returns no data, and keeps the stream open.
                    }
                }
            }
        }
    }

    private static RespValue read(Map.Entry<Server, CompletableFuture<RespValue>> stream, long part)
            throws IOException, InterruptedException {
        String backup = backupIn(stream.getValue().join());
        return checked(
                await(stream.getKey().client.send("RKV.BACKUP", "READ", backup, Long.toString(part)), PART_SECONDS));
    }

    private static String backupIn(RespValue facts) {
        return Long.toString(Fields.of(facts).number("backup"));
    }

    private static List<RespValue> awaitAll(Collection<CompletableFuture<RespValue>> sent)
            throws IOException, InterruptedException {
        List<RespValue> replies = new ArrayList<>();
        for (CompletableFuture<RespValue> reply : sent) {
            replies.add(checked(await(reply, STEP_SECONDS)));
        }
        return replies;
    }

    private static RespValue checked(RespValue reply) throws IOException {
        if (reply.isError()) {
            boolean isOld = reply.errorMessage().startsWith("ERR unknown command");
            throw new IOException(isOld ? "a leader runs an earlier release; upgrade all nodes" : reply.errorMessage());
        }
        return reply;
    }

    private static <T> T await(CompletableFuture<T> result, long seconds) throws IOException, InterruptedException {
        try {
            return result.get(seconds, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
        } catch (TimeoutException e) {
            throw new IOException("a shard has not replied for " + seconds + " s; see raftkv ctl status", e);
        }
    }

    /** Ends the holds and the streams, and does not wait. A server that misses this ends them after their time limits. */
    @Override
    public void close() {
        List<CompletableFuture<RespValue>> replies = new ArrayList<>(holds ? sendForEachShard("RELEASE") : List.of());
        streams.forEach((server, opened) -> replies.add(opened.thenCompose(
                facts -> facts.isError() ? opened : server.client.send("RKV.BACKUP", "CLOSE", backupIn(facts)))));
        CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
                .orTimeout(STEP_SECONDS, TimeUnit.SECONDS)
                .whenComplete((ended, failure) -> servers.values().forEach(server -> server.client.close()));
    }
}
