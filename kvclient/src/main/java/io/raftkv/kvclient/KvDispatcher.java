package io.raftkv.kvclient;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Promise;
import io.raftkv.client.Backoff;
import io.raftkv.client.ClientRequest;
import io.raftkv.client.RequestEngine;
import io.raftkv.config.HostPort;
import io.raftkv.kvclient.CommandInfo.Reach;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespLimits;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Starts requests to the KV servers, and owns what they share: the event loop, the engine, the connections and the routing.
 *
 * <p>Threads: any. Requests reach the loop in the order of the calls. The futures complete on the loop, so user code must not
 * depend on them directly.
 */
final class KvDispatcher implements AutoCloseable {
    /** The time between two checks of the connections. */
    private static final int WATCH_MS = 200;
    /** For each server: so many for commands across hash slots, and as many for transactions. */
    static final int ACROSS_CONNECTIONS = 64;
    /** Checks of the connections for one check of those for commands across hash slots and for transactions. */
    private static final int WATCHES_PER_ACROSS = 3;
    /** Checks of the connections for one check of those whose commands wait for keys. */
    private static final int WATCHES_PER_WAITING = 10;

    /** Sessions that are not closed by then expire on the servers. */
    private static final int CLOSING_MS = 500;

    private final KvClientConfig config;
    private final EventLoopGroup loops;
    private final RequestEngine engine;
    private final Routing routing;
    private final SlotOrder order;
    private final ServerConnections connections;
    private final ScriptMarks marks = new ScriptMarks();

    private final OwnConnections waitingConnections;
    private final OwnConnections acrossConnections;
    /** Apart from the others, because the code of a transaction holds its connection, and may make calls or block. */
    private final OwnConnections transactionConnections;

    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private int watches;

    /** The queues by shard. Belongs to the loop. */
    private final Map<Integer, ShardQueue> queues = new HashMap<>();

    KvDispatcher(KvClientConfig config) {
        this.config = config;
        this.loops = SocketIo.newLoops(1, new DefaultThreadFactory("raftkv-kvclient-loop", true));
        int maxOpen = config.maxInFlight();
        String tooManyOpen = maxOpen + " requests are open; wait for some of them, or raise maxInFlight";
        this.engine = new RequestEngine(loops.next(), maxOpen, tooManyOpen, new Backoff(10, 400));
        this.routing = new Routing(this, config.coordinator().coordinators());
        this.order = new SlotOrder(routing);
        RespClient.Options options = config.coordinator()
                .access()
                .applyTo(RespClient.Options.DEFAULT
                        .withLimits(RespLimits.LARGEST)
                        .withConnectTimeoutMs(config.connectTimeoutMs()));
        this.connections = new ServerConnections(engine.loop(), options, config.maxInFlight());
        this.waitingConnections = new OwnConnections(engine, options, maxOpen);
        this.acrossConnections = new OwnConnections(engine, options, ACROSS_CONNECTIONS);
        // All commands of a transaction are sent at once.
        this.transactionConnections =
                new OwnConnections(engine, options.withMaxInFlight(Integer.MAX_VALUE), ACROSS_CONNECTIONS);
        watch();
    }

    private void watch() {
        engine.after(WATCH_MS, () -> {
            if (++watches % WATCHES_PER_WAITING == 0) {
                watch(waitingConnections);
            }
            if (watches % WATCHES_PER_ACROSS == 0) {
                watch(acrossConnections);
                watch(transactionConnections);
            }
            watch();
        });
    }

    /** A server sends nothing while a command waits, so only another connection shows whether the server is still there. */
    private void watch(OwnConnections lent) {
        lent.watch(server -> connections.ping(server).whenComplete((reply, failure) -> {
            if (failure != null) {
                lent.lose(server);
            }
        }));
    }

    KvClientConfig config() {
        return config;
    }

    RequestEngine engine() {
        return engine;
    }

    Routing routing() {
        return routing;
    }

    SlotOrder order() {
        return order;
    }

    ServerConnections connections() {
        return connections;
    }

    ScriptMarks marks() {
        return marks;
    }

    OwnConnections waitingConnections() {
        return waitingConnections;
    }

    OwnConnections transactionConnections() {
        return transactionConnections;
    }

    /** Returns a future that completes when {@link #close} has ended the open requests. */
    CompletableFuture<Void> closed() {
        return closed;
    }

    /** Returns whether the servers execute commands across hash slots. If not, looks for a higher feature level for later calls. */
    boolean canSpanSlots() {
        if (routing.canSpanSlots()) {
            return true;
        }
        engine.run(routing::refresh);
        return false;
    }

    /** Returns the queue of a shard. Threads: the loop. */
    ShardQueue queue(int shard) {
        return queues.computeIfAbsent(shard, number -> new ShardQueue(this, number));
    }

    /** Returns why the reply to a command would cover only a part of the cluster, and what to use instead; or null. */
    @Nullable
    String whyPartial(byte[][] args, CommandInfo info) {
        String remedy;
        if (info.reach() == Reach.ALL_SERVERS) {
            remedy = "ask the plain port with a Redis client, or each cluster port for its shard channels";
        } else if (info.reach() == Reach.ALL_KEYS && info.readOnly() && !canSpanSlots()) {
            remedy = "use KvClient.scan, or upgrade all servers and run: raftkv ctl upgrade finish";
        } else {
            return null;
        }
        return routing.hasOneServer()
                ? null
                : new String(args[0], StandardCharsets.UTF_8)
                        + " was not sent, because its reply would cover only one of the servers; " + remedy;
    }

    /** Sends a command. Blocks while too many requests are open. */
    CompletableFuture<RespValue> callWaiting(byte[][] args) {
        return call(args, CommandInfo.of(args), true);
    }

    /** Sends a command. While too many requests are open, it blocks or refuses the command. */
    CompletableFuture<RespValue> call(byte[][] args, CommandInfo info, boolean isBlocking) {
        String refusal = whyPartial(args, info);
        if (refusal != null) {
            return CompletableFuture.failedFuture(new KvException(KvException.REFUSED, refusal, false));
        }
        ClientRequest request = routed(args, info, isBlocking);
        return isBlocking ? engine.startWaiting(request) : engine.start(request);
    }

    private ClientRequest routed(byte[][] args, CommandInfo info, boolean isBlocking) {
        boolean isAcross = info.reach() == Reach.ACROSS || info.reach() == Reach.ALL_KEYS;
        if (isAcross && canSpanSlots() && KvCommands.whyNotShared(args) == null) {
            AcrossLink link = new AcrossLink(acrossConnections, Long.MAX_VALUE);
            return new AcrossRequest(this, AcrossStep.command(args), link, !isBlocking);
        }
        return new KvRequest(this, args, info, info.slot(), -1);
    }

    /** Sends a command to the leader of a shard, unless too many requests are open. */
    void tryCallShard(int shard, byte[][] args) {
        engine.start(new KvRequest(this, args, CommandInfo.of(args), -1, shard));
    }

    @Override
    public void close() {
        // Not the timer of CompletableFuture: a callback of the program may block its only thread.
        Promise<Boolean> ended = engine.loop().newPromise();
        boolean isOpen = engine.run(() -> {
            engine.close();
            closed.complete(null);
            closeSessions().whenComplete((all, failure) -> ended.trySuccess(true));
        });
        if (!isOpen) {
            return;
        }
        ended.awaitUninterruptibly(CLOSING_MS);
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
        engine.close(); // Ends the requests that reached the loop too late.
    }

    /**
     * Closes the sessions after all writes, over connections that are open. Sessions without an open connection expire.
     */
    private CompletableFuture<Void> closeSessions() {
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        queues.forEach((shard, queue) -> {
            HostPort leader = routing.leader(shard);
            RespClient client =
                    leader == null ? null : connections.commands(leader).open();
            if (client != null) {
                replies.add(queue.close(client));
            }
        });
        return CompletableFuture.allOf(replies.toArray(new CompletableFuture<?>[0]));
    }
}
