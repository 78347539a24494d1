package io.raftkv.kvserver.reopen;

import io.netty.channel.EventLoopGroup;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.GroupStatus;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks other servers about their replicas, each at most once. Threads: one that may block. */
final class PeerStatus {
    private static final Logger LOG = LoggerFactory.getLogger(PeerStatus.class);

    private static final int TIMEOUT_MS = 2_000;

    private final ShardTable table;
    private final EventLoopGroup loops;
    private final Map<HostPort, List<Fields>> replies = new HashMap<>();

    PeerStatus(ShardTable table, EventLoopGroup loops) {
        this.table = table;
        this.loops = loops;
    }

    /** See {@link LeaderCopy#proven}. */
    @Nullable
    LeaderCopy copyOf(ShardGroup closed) {
        GroupStatus own = closed.group().status();
        return LeaderCopy.proven(rowsOf(closed), own.term(), own.commitIndex());
    }

    /** Returns whether another server leads the shard. */
    boolean hasLeader(ShardGroup closed) {
        return rowsOf(closed).values().stream().anyMatch(row -> "serving".equals(row.text("state")));
    }

    private Map<String, Fields> rowsOf(ShardGroup closed) {
        GroupStatus own = closed.group().status();
        Map<String, Fields> rows = new LinkedHashMap<>();
        for (HostPort server : serversOf(closed.shard(), own)) {
            replies.computeIfAbsent(server, this::status).stream()
                    .filter(row -> row.number("group-id") == own.groupId())
                    .forEach(row -> rows.put(server.toString(), row));
        }
        return rows;
    }

    /** The configuration of a closed replica may be outdated or empty. */
    private List<HostPort> serversOf(int shard, GroupStatus own) {
        Stream<HostPort> members = own.configuration().members().stream()
                .flatMap(member -> Stream.ofNullable(table.addressOf(member.server())));
        Stream<String> listed = Stream.concat(
                table.state().map().serversOf(shard).stream(),
                Stream.ofNullable(table.state().slot(shard)));
        return Stream.concat(members, listed.map(HostPort::parse))
                .filter(server -> !Objects.equals(server, table.self()))
                .distinct()
                .toList();
    }

    private List<Fields> status(HostPort server) {
        RespValue reply = ask(server, "RKV.STATUS");
        return reply == null ? List.of() : reply.asList(Fields::of);
    }

    /** Lets the leader begin to write its snapshots. */
    void askForSnapshot(LeaderCopy copy) {
        ask(HostPort.parse(copy.server()), "BGSAVE");
    }

    /** Returns null after an error. */
    private @Nullable RespValue ask(HostPort server, String command) {
        CompletableFuture<RespClient> connection =
                table.peers().connect(loops.next(), server, RespClient.Options.DEFAULT);
        String problem;
        try {
            RespValue reply = connection
                    .thenCompose(client -> client.send(command))
                    .orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    .join();
            if (!reply.isError()) {
                return reply;
            }
            problem = reply.errorMessage();
        } catch (CompletionException e) {
            problem = String.valueOf(e.getCause());
        } finally {
            connection.thenAccept(RespClient::close);
        }
        LOG.debug("{} has failed at {} ({}); retrying", command, server, problem);
        return null;
    }
}
