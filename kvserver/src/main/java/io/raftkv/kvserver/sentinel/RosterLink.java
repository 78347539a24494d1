package io.raftkv.kvserver.sentinel;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.Moved;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the reports of a server to the leader of a shard, one at a time. It finds the leader in the same way as the commands of the plain
 * port do. So a reply shows that these commands can be served.
 *
 * <p>Threads: one event loop.
 */
final class RosterLink {
    private static final Logger LOG = LoggerFactory.getLogger(RosterLink.class);

    /** Enough for a TLS handshake on a busy machine. */
    private static final int PATIENCE_MS = 5_000;

    private final ShardTable table;
    private final int shard;
    private final EventLoop loop;

    /** The leader as the table had it at the last call. */
    private @Nullable HostPort known;

    /** The known leader, or the server to which it has redirected, or the next one after a failure. */
    private @Nullable HostPort target;

    private @Nullable Link link;

    /** The request that has no reply yet. */
    private @Nullable CompletableFuture<RespValue> pending;

    /** Calls of {@link #send} since the last reply. */
    private long unanswered = RosterKeeper.DOWN_TICKS;

    RosterLink(ShardTable table, int shard, EventLoop loop) {
        this.shard = shard;
        this.table = table;
        this.loop = loop;
    }

    /**
     * Sends a command unless the last one still waits. To be called at each tick.
     *
     * @param onReply receives only a reply of the leader
     * @return whether the leader has replied lately
     */
    boolean send(String[] command, Consumer<RespValue> onReply) {
        HostPort leader = table.topology().ownerOf(shard);
        if (!Objects.equals(leader, known)) {
            known = leader;
            turnTo(leader);
        }
        if (target != null && pending == null) {
            request(target, command, onReply);
        }
        return ++unanswered < RosterKeeper.DOWN_TICKS;
    }

    private void request(HostPort server, String[] command, Consumer<RespValue> onReply) {
        if (link == null) {
            link = table.peers().link(loop, server, RespClient.Options.DEFAULT.withProtocol(3), LinkPolicy.NONE);
        }
        CompletableFuture<RespValue> request = link.ask(PATIENCE_MS, command);
        pending = request;
        request.whenCompleteAsync(
                (reply, failure) -> {
                    if (pending != request) {
                        return;
                    }
                    pending = null;
                    if (failure == null && !reply.isError()) {
                        unanswered = 0;
                        onReply.accept(reply);
                    } else {
                        LOG.debug("{} has not accepted a report: {}", server, failure == null ? reply : failure);
                        turnTo(next(server, reply));
                    }
                },
                loop);
    }

    /** Returns whom to ask after a server has failed, or has redirected. Without the coordinator, only members know a new leader. */
    private @Nullable HostPort next(HostPort failed, @Nullable RespValue reply) {
        if (ErrorCode.of(reply) == ErrorCode.MOVED) {
            return Moved.target(reply, failed);
        }
        List<HostPort> members = table.state().map().serversOf(shard).stream()
                .map(HostPort::parse)
                .toList();
        return table.group(shard) != null || members.isEmpty()
                ? known
                : members.get((members.indexOf(failed) + 1) % members.size());
    }

    private void turnTo(@Nullable HostPort server) {
        close();
        target = server == null ? known : server;
    }

    /** Closes the connection. The next command opens another one. */
    void close() {
        if (link != null) {
            link.close();
        }
        link = null;
        pending = null;
    }
}
