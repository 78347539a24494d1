package io.raftkv.kvserver.plain;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.ScriptError;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.ConnectionLost;
import io.raftkv.resp.PackedItems;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespLimits;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The connection to another server that leads some shards. The server receives the work in the order of {@link #send}. When the connection is
 * closed, the outcome of all open work is unknown.
 *
 * <p>A client with a cache has a connection of its own. So the replies with old values and the invalidations have one order. When the connection
 * is closed, everything in the cache is invalidated.
 *
 * <p>Threads: one event loop.
 */
final class LeaderConnection {
    /** The leader has limited the reply by its own memory. */
    private static final int MAX_REPLY_BYTES = 1 << 30;

    private static final RespClient.Options OPTIONS = RespClient.Options.DEFAULT
            .withLimits(RespLimits.DEFAULT.withMaxBulkBytes(MAX_REPLY_BYTES))
            .withProtocol(3)
            .withMaxInFlight(1 << 17);
    /** How often a connection with open work checks whether its server still leads. */
    private static final int CHECK_MS = 100;
    /** While commands only wait, the connection is tested in this interval. */
    private static final int PING_MS = 5_000;

    private final HostPort server;
    private final Link link;
    /** For the results whose size the sender cannot know. Reads have reserved their memory before. */
    private final Account results;
    /** The senders of all open work, and how much each has. */
    private final Map<Sender, Integer> senders = new LinkedHashMap<>();
    /** Null if the connection belongs to all clients. */
    private final @Nullable PlainCache cache;

    /** Commands that wait for their keys, by their ids; and work that waits for locks, by negative ids. */
    private final Map<Long, Completion> waiting = new HashMap<>();

    private @Nullable String lackOfRoom;

    /** Sends the work for one shard. */
    interface Sender {
        int shard();

        /** See {@link LongWriteNotices}. Replies keep their order, so the long write of one shard holds up all senders. */
        void noteLongWrite();

        /** Returns for how long a server may send no reply before the connection closes; 0 if it no longer leads. */
        int patienceMs(HostPort server);
    }

    /**
     * @param first has asked for the connection
     * @param cache of the client to whom the connection belongs; null if it belongs to all clients
     */
    LeaderConnection(
            HostPort server,
            Sender first,
            EventLoop loop,
            PeerConnector peers,
            Account results,
            @Nullable PlainCache cache) {
        this.server = server;
        this.results = results;
        if (cache != null) {
            senders.put(first, 1); // The invalidations are open work too.
        }
        this.cache = cache;
        LinkPolicy policy = cache == null
                ? new LinkPolicy(CHECK_MS, this::check)
                : new LinkPolicy(CHECK_MS, this::check, client -> track(client, first.shard(), cache));
        RespClient.Options options = OPTIONS.withOnPush(this::received).withOnClose(this::lost);
        this.link = cache == null
                ? peers.link(loop, server, options, policy)
                : peers.linkOfClient(loop, server, options, policy);
    }

    /** Lets the server send the invalidations. */
    private static CompletableFuture<Void> track(RespClient client, int shard, PlainCache ofClient) {
        return client.send(new ShardWork.Track(ofClient.options()).toArgs(shard))
                .thenAccept(reply -> {
                    if (reply.isError()) {
                        throw new IllegalStateException(reply.errorMessage());
                    }
                    if (ofClient.options().isBroadcast()) {
                        ofClient.invalidate(null); // Keys may have changed before.
                    }
                });
    }

    HostPort server() {
        return server;
    }

    /** Connects before the first work arrives. */
    void connect() {
        link.use((client, failure) -> noteRoom(failure)); // After a failure, the first work opens another connection.
    }

    /** Returns why one of the two servers had no room for this connection, or null. */
    @Nullable
    String lackOfRoom() {
        return lackOfRoom;
    }

    private void noteRoom(@Nullable Throwable failure) {
        String message = failure == null ? null : RespClient.causeOf(failure).getMessage();
        lackOfRoom = message != null && PeerConnector.isAboutRoom(message) ? message : null;
    }

    boolean isClosed() {
        return !link.isActive();
    }

    void close() {
        link.close();
    }

    /** Returns whether a command waits for its keys at this server. */
    boolean hasWaiting(long id) {
        return !isClosed() && waiting.containsKey(id);
    }

    /** @param result receives a {@link RespValue}, perhaps an error */
    void send(Sender sender, ShardWork work, Completion result) {
        senders.merge(sender, 1, Integer::sum);
        Completion completion = new Completion() {
            @Override
            public void succeeded(@Nullable Object value) {
                ended(sender);
                result.succeeded(value);
            }

            @Override
            public void failed(RaftException failure) {
                ended(sender);
                result.failed(failure);
            }
        };
        if (work instanceof ShardWork.Wait wait) {
            waiting.put(wait.id(), completion);
        }
        link.use((client, failure) -> {
            if (client == null) {
                noteRoom(failure);
                replied(
                        work,
                        lackOfRoom == null
                                ? null
                                : RespValue.error("TRYAGAIN no connection to " + server + ": " + lackOfRoom),
                        failure,
                        completion);
                return;
            }
            if (work instanceof ShardWork.Once once && once.command().command().isScript()) {
                // All other work returns its results in an array. An older leader refuses, and sends no mark.
                client.send(ScriptError.ASK);
            }
            byte[][] args = work.toArgs(sender.shard());
            (work.isWrite() || work instanceof ShardWork.Wait ? client.sendWithin(results, args) : client.send(args))
                    .whenComplete((value, lost) -> replied(work, value, lost, completion));
        });
    }

    private void ended(Sender sender) {
        senders.computeIfPresent(sender, (same, open) -> open == 1 ? null : open - 1);
    }

    private int patienceMs() {
        return senders.keySet().stream()
                .mapToInt(sender -> sender.patienceMs(server))
                .min()
                .orElse(Integer.MAX_VALUE);
    }

    private void replied(
            ShardWork work, @Nullable RespValue value, @Nullable Throwable failure, Completion completion) {
        boolean isAccepted = value != null && !value.isError();
        if (work instanceof ShardWork.Wait wait && (isAccepted || waiting.remove(wait.id()) == null)) {
            return; // The result arrives later, or has arrived.
        }
        if (value instanceof RespValue.Int id) {
            waiting.put(id.value(), completion); // The work waits for a lock, and its result arrives in a message.
        } else if (value != null) {
            completion.succeeded(decoded(value));
        } else {
            completion.failed(explained(failure));
        }
    }

    private RaftException explained(@Nullable Throwable failure) {
        Throwable cause = failure == null ? null : RespClient.causeOf(failure);
        boolean mayBeDone = cause instanceof ConnectionLost lost && lost.sent();
        String why = server + ": " + (cause == null ? "no reply" : cause.getMessage());
        return mayBeDone ? new RaftException.OutcomeUnknown(why) : new RaftException.Busy(why, 0);
    }

    private void received(RespValue.Push message) {
        if (LongWriteNotices.NOTICE.equals(message)) {
            senders.keySet().forEach(Sender::noteLongWrite);
        } else if (cache != null && message.items().get(0).asText().equals("invalidate")) {
            RespValue keys = message.items().get(1);
            cache.invalidate(
                    keys.isNull()
                            ? null
                            : keys.asList().stream()
                                    .map(key -> Key.of(((RespValue.Bulk) key).bytes()))
                                    .toList());
        } else {
            waitingEnded(message);
        }
    }

    /** Receives the result of a command that has waited: the kind of the message, the id, and the result. */
    private void waitingEnded(RespValue.Push message) {
        Completion completion = waiting.remove(message.items().get(1).asLong());
        if (completion != null) {
            completion.succeeded(decoded(message.items().get(2)));
        }
    }

    private static RespValue decoded(RespValue value) {
        return value instanceof RespValue.Bulk bulk ? PackedItems.decode(bulk.bytes()) : value;
    }

    private void lost() {
        link.close();
        List<Completion> open = List.copyOf(waiting.values());
        waiting.clear();
        open.forEach(completion -> completion.failed(new RaftException.OutcomeUnknown(server + " has gone")));
        if (cache != null) {
            cache.invalidate(null);
        }
    }

    /**
     * Closes the connection if another server leads, or if this one hangs. Then all open work is sent again. The connection for a cache is also
     * closed when the client does not use the cache any more.
     */
    private boolean check(Link checked, RespClient client) {
        boolean isIdle = client.inFlight() == 0 && waiting.isEmpty();
        if (isIdle && cache == null) {
            return false;
        } else if (isIdle && cache != null && !cache.isCurrent() || checked.silentMs() >= patienceMs()) {
            checked.close();
        } else if (checked.idleMs() >= PING_MS) {
            client.send("PING");
        }
        return true;
    }
}
