package io.raftkv.kvserver.pubsub;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of PUBLISH to all other servers of the cluster, which pass them on to their clients.
 *
 * <p>Threads: any. Messages of one thread arrive in their order.
 */
public final class PeerMessages {
    private static final byte[] PUBLISH = "RKV.PUBLISH".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] SHARD_PUBLISH = "RKV.SPUBLISH".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] PUBSUB = "RKV.PUBSUB".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] EVENT = "EVENT".getBytes(StandardCharsets.US_ASCII);

    private final ShardTable table;
    private final Account account;
    private final Map<HostPort, PeerLink> links = new ConcurrentHashMap<>();
    /** The servers that have greeted. The topology lacks a spare one without a session, so it gets messages until one fails. */
    private final Set<HostPort> started = ConcurrentHashMap.newKeySet();

    private volatile @Nullable EventLoop loop;

    public PeerMessages(ShardTable table, Account account) {
        this.account = account;
        this.table = table;
    }

    /** Sets the event loop for new connections to servers. */
    public void use(EventLoop newLoop) {
        loop = newLoop;
    }

    /** Sends a message to the subscribers of a channel. */
    public void publish(byte[] channel, byte[] message) {
        send(PUBLISH, channel, message);
    }

    /**
     * Like {@link #publish}, for a client without cluster support.
     *
     * @param isSharded whether the subscribers have sent SSUBSCRIBE
     * @return the number of receivers at the servers that have replied; never fails
     */
    public CompletableFuture<Long> publish(boolean isSharded, byte[] channel, byte[] message) {
        return ask(isSharded ? SHARD_PUBLISH : PUBLISH, channel, message)
                .thenApply(
                        counts -> counts.stream().mapToLong(RespValue::asLong).sum());
    }

    /** Sends a keyspace event to the subscribers at the cluster ports. Servers of earlier releases can only send it to all. */
    void publishToClusterClients(byte[] channel, byte[] message) {
        if (Feature.SHARED_NUMBER.isIn(table.state().level())) {
            send(PUBSUB, EVENT, channel, message);
        } else {
            publish(channel, message);
        }
    }

    /** Sends a command to all other servers. Returns the replies that arrive in time; never fails. */
    public CompletableFuture<List<RespValue>> ask(byte[]... command) {
        List<CompletableFuture<RespValue>> replies = send(command);
        return CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
                .completeOnTimeout(null, PeerLink.PATIENCE_MS, TimeUnit.MILLISECONDS)
                .handle((done, failure) -> replies.stream()
                        .map(reply ->
                                reply.exceptionally(lost -> RespValue.nil()).getNow(RespValue.nil()))
                        .filter(reply -> !reply.isNull() && !reply.isError())
                        .toList());
    }

    /** Receives a {@link Greeting}. Returns whether the next message goes to that server; never fails. */
    public CompletableFuture<Boolean> greeted(String address) {
        if (!table.state().servers().containsKey(address)) {
            return CompletableFuture.completedFuture(false);
        }
        HostPort server = HostPort.parse(address);
        PeerLink link = links.get(server);
        return (link == null ? CompletableFuture.completedFuture(true) : link.reconnect()).thenApply(isReached -> {
            if (isReached) {
                started.add(server);
            }
            return isReached;
        });
    }

    private List<CompletableFuture<RespValue>> send(byte[]... command) {
        EventLoop ofNewLinks = loop;
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        if (ofNewLinks == null) {
            return replies; // This server has never had a client.
        }
        Set<HostPort> unlisted = new HashSet<>(started);
        for (Topology.Node node : table.topology().nodes()) {
            unlisted.remove(node.address());
            if (!node.self()) {
                replies.add(linkTo(node.address(), ofNewLinks).send(command));
            }
        }
        for (HostPort server : unlisted) {
            if (!table.state().servers().containsKey(server.toString())) {
                started.remove(server); // A server of another cluster may get its address.
                continue;
            }
            replies.add(linkTo(server, ofNewLinks).send(command).whenComplete((reply, failure) -> {
                if (failure != null) {
                    started.remove(server);
                }
            }));
        }
        return replies;
    }

    private PeerLink linkTo(HostPort server, EventLoop ofNewLink) {
        return links.computeIfAbsent(server, address -> new PeerLink(address, ofNewLink, table.peers(), account));
    }
}
