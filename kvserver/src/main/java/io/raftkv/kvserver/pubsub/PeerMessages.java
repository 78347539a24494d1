package io.raftkv.kvserver.pubsub;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

    /** Enough for a TLS handshake on a busy machine. */
    private static final int SECOND_ATTEMPT_MS = 5_000;

    /**
     * The result of a command at the other servers.
     *
     * @param values the replies that have arrived in time
     * @param missing the servers that have sent none, or an error
     */
    public record Replies(List<RespValue> values, List<HostPort> missing) {}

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
        return survey(command).thenApply(Replies::values);
    }

    /** Like {@link #ask}, and also says who has not replied. */
    public CompletableFuture<Replies> survey(byte[]... command) {
        Map<HostPort, CompletableFuture<RespValue>> sent = send(command);
        return CompletableFuture.allOf(sent.values().toArray(CompletableFuture[]::new))
                .completeOnTimeout(null, PeerLink.PATIENCE_MS, TimeUnit.MILLISECONDS)
                .handle((done, failure) -> {
                    Replies replies = new Replies(new ArrayList<>(), new ArrayList<>());
                    sent.forEach((server, reply) -> {
                        if (!reply.isDone() || reply.isCompletedExceptionally()) {
                            replies.missing.add(server);
                        } else if (!reply.join().isNull()) {
                            replies.values.add(reply.join());
                        }
                    });
                    return replies;
                });
    }

    /** Repeats a command for a server that is missing in a {@link #survey}. It gets its own connection, so it waits behind no messages. */
    public CompletableFuture<RespValue> askAgain(HostPort server, String... command) {
        EventLoop ofLink = Objects.requireNonNull(loop);
        Link link = table.peers().link(ofLink, server, RespClient.Options.DEFAULT, LinkPolicy.NONE);
        return CompletableFuture.completedFuture(command)
                .thenComposeAsync(
                        same -> link.ask(SECOND_ATTEMPT_MS, same).whenComplete((reply, failure) -> link.close()),
                        ofLink);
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

    private Map<HostPort, CompletableFuture<RespValue>> send(byte[]... command) {
        EventLoop ofNewLinks = loop;
        Map<HostPort, CompletableFuture<RespValue>> replies = new LinkedHashMap<>();
        if (ofNewLinks == null) {
            return replies; // This server has never had a client.
        }
        for (Topology.Node node : table.topology().nodes()) {
            if (!node.self()) {
                replies.put(node.address(), linkTo(node.address(), ofNewLinks).send(command));
            }
        }
        for (HostPort server : started) {
            if (replies.containsKey(server) || server.equals(table.self())) {
                continue;
            }
            if (!table.state().servers().containsKey(server.toString())) {
                started.remove(server); // A server of another cluster may get its address.
                continue;
            }
            replies.put(server, linkTo(server, ofNewLinks).send(command).whenComplete((reply, failure) -> {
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
