package io.raftkv.kvserver.pubsub;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.PeerCalls;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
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

    /**
     * The result of a command at the other servers.
     *
     * @param values the replies that have arrived in time
     * @param isComplete whether each server has sent one that is no error
     */
    public record Replies(List<RespValue> values, boolean isComplete) {}

    private final ShardTable table;
    private final Account account;
    private final Map<HostPort, PeerLink> links = new ConcurrentHashMap<>();
    /** The servers that have greeted. The topology lacks a spare one without a session, so it gets messages until one fails. */
    private final Set<HostPort> started = ConcurrentHashMap.newKeySet();

    private volatile @Nullable EventLoop loop;
    private @Nullable PeerCalls calls;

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

    /** Like {@link #ask}, and also says whether all have replied. */
    public CompletableFuture<Replies> survey(byte[]... command) {
        Collection<CompletableFuture<RespValue>> sent = send(command).values();
        return CompletableFuture.allOf(sent.toArray(CompletableFuture[]::new))
                .completeOnTimeout(null, PeerLink.PATIENCE_MS, TimeUnit.MILLISECONDS)
                .handle((done, failure) -> sent.stream()
                        .map(reply ->
                                reply.exceptionally(lost -> RespValue.nil()).getNow(RespValue.nil()))
                        .filter(reply -> !reply.isNull() && !reply.isError())
                        .toList())
                .thenApply(values -> new Replies(values, values.size() == sent.size()));
    }

    /** Sends a command to all other servers as {@link PeerCalls}. So it waits behind no messages, is never dropped, and can return an error. */
    public synchronized Map<HostPort, CompletableFuture<RespValue>> call(String... command) {
        return toAll((server, ofNewLinks) -> {
            if (calls == null) {
                calls = new PeerCalls(table.peers(), ofNewLinks);
            }
            return calls.send(server, command);
        });
    }

    /** Repeats a {@link #call} for one server, after a pause. */
    public synchronized CompletableFuture<RespValue> callAgain(HostPort server, String... command) {
        return Objects.requireNonNull(calls).sendLater(server, command);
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
        return toAll((server, ofNewLink) -> linkTo(server, ofNewLink).send(command));
    }

    private Map<HostPort, CompletableFuture<RespValue>> toAll(
            BiFunction<HostPort, EventLoop, CompletableFuture<RespValue>> sender) {
        EventLoop ofNewLinks = loop;
        Map<HostPort, CompletableFuture<RespValue>> replies = new LinkedHashMap<>();
        if (ofNewLinks == null) {
            return replies; // This server has never had a client.
        }
        for (Topology.Node node : table.topology().nodes()) {
            if (!node.self()) {
                replies.put(node.address(), sender.apply(node.address(), ofNewLinks));
            }
        }
        for (Iterator<HostPort> greeters = started.iterator(); greeters.hasNext(); ) {
            HostPort server = greeters.next();
            if (replies.containsKey(server) || server.equals(table.self())) {
                continue;
            }
            if (!table.state().servers().containsKey(server.toString())) {
                greeters.remove(); // A server of another cluster may get its address.
                continue;
            }
            replies.put(server, sender.apply(server, ofNewLinks).whenComplete((reply, failure) -> {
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
