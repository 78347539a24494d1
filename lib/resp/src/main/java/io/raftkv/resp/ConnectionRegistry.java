package io.raftkv.resp;

import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.EventLoop;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.OpenFiles;
import io.raftkv.net.SocketIo;
import io.raftkv.net.UndecidedConnections;
import io.raftkv.net.UnixSocket;
import io.raftkv.net.tls.ServerTls;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Accepts, counts and closes the connections of a server. A connection is undecided until its first byte shows which
 * protocol it uses. With TLS, this is the first byte after the handshake.
 *
 * <p>Threads: any. {@link #accept} registers a connection before it reads {@link #closing}, and {@link #close} sets
 * {@code closing} before it reads the registered connections. So no connection stays open.
 */
final class ConnectionRegistry implements OpenConnections {
    /** The heap of an idle connection, with the state that a handler keeps for it. */
    private static final int CONNECTION_BYTES = 4 << 10;
    /** The same with TLS. */
    private static final int TLS_CONNECTION_BYTES = 16 << 10;

    private static final long GUARANTEED_CONNECTIONS = 128;

    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final String FULL = "-ERR max number of clients reached\r\n";

    private final RespHandler handler;
    private final RespLimits limits;
    private final BackPressure backPressure;
    /** Each brings its share of the files that the process can open. */
    private final int ports;

    private volatile int maxConnections;
    private final @Nullable OtherProtocol other;
    private final @Nullable ServerTls tls;
    private final boolean onlyTls;
    private final AtomicLong lastId;
    private final UndecidedConnections<Channel> undecided = new UndecidedConnections<>();
    /** Clients that must authenticate. */
    private final UndecidedConnections<ServerConnection> strangers = new UndecidedConnections<>();

    private final OutputBudget output;
    /**
     * Requests at the second port may keep their memory while they wait for the first port of another server. With one budget for both, two
     * servers could wait for each other.
     */
    private final OutputBudget outputOfSecond;

    private final Account connections;

    private final Map<EventLoop, FlushList> flushes = new ConcurrentHashMap<>();
    private final Map<ServerConnection, CompletableFuture<Void>> open = new ConcurrentHashMap<>();
    private final Collection<RespConnection> openView = Collections.unmodifiableSet(open.keySet());
    private final LongAdder rejected = new LongAdder();
    private volatile int keepAliveSeconds = 300; // As in Redis.
    private volatile boolean closing;

    ConnectionRegistry(
            RespHandler handler,
            RespLimits limits,
            BackPressure backPressure,
            int maxConnections,
            @Nullable OtherProtocol other,
            @Nullable ServerTls tls,
            boolean onlyTls,
            long firstId,
            int ports,
            Ledger ledger) {
        this.handler = handler;
        this.lastId = new AtomicLong(firstId - 1);
        this.limits = limits;
        this.output = OutputBudget.of(limits, ledger, "clients");
        this.outputOfSecond = ports == 1 ? output : output.forFurtherPort(ledger, "plain-clients");
        this.connections = ledger.open("connections", Account.Kind.LASTING, GUARANTEED_CONNECTIONS * CONNECTION_BYTES);
        this.backPressure = backPressure;
        this.ports = ports;
        this.maxConnections = maxConnections;
        if (max() < maxConnections) {
            ServerConnection.LOG.info(
                    "this server accepts {} clients instead of {}, because the process can open only a few files; raise the limit (ulimit -n)",
                    max(),
                    maxConnections);
        }
        this.other = other;
        this.tls = tls;
        this.onlyTls = onlyTls;
    }

    int count() {
        return open.size();
    }

    /** Accepts a new channel, on its loop. While it sends nothing, it is closed only to make room for others. */
    void accept(Channel channel, boolean isAtSecondPort, boolean needsTls) {
        SocketAddress from = channel.remoteAddress();
        undecided.add(from, channel);
        // Some undecided connections are accepted beyond the limit. The other protocol connects the servers of a
        // cluster and sends its first byte at once, so it can connect even when clients use all places.
        if (undecided.size() > Math.max(0, max() - open.size()) + OpenFiles.maxShortConnections()) {
            Channel removed = undecided.removeOne();
            if (removed != null) {
                turnAway(removed);
            }
            if (removed == channel) {
                return;
            }
        }
        channel.config().setRecvByteBufAllocator(output.direct.readBuffers);
        Runnable onDecided = () -> undecided.remove(from, channel);
        channel.closeFuture().addListener(closed -> onDecided.run());
        channel.pipeline()
                .addLast(new ProtocolSniffer(
                        isAtSecondPort ? null : other,
                        decided -> install(decided, isAtSecondPort),
                        onDecided,
                        tls,
                        needsTls || onlyTls && UnixSocket.addressOf(channel) == null));
        closeIfClosing(channel);
    }

    private void install(Channel channel, boolean isAtSecondPort) {
        if (open.size() >= max() && !replaceStranger() && !ServerTls.isMember(channel)) {
            turnAway(channel);
            return;
        }
        int heapBytes = tls == null ? CONNECTION_BYTES : TLS_CONNECTION_BYTES;
        if (!connections.hasLastingRoomFor(heapBytes) && !replaceStranger() && !ServerTls.isMember(channel)) {
            turnAway(
                    channel,
                    "-OOM there is no memory for a further client: " + connections.refusal(heapBytes) + "\r\n");
            return;
        }
        SocketIo.keepAlive(channel, keepAliveSeconds);
        connections.add(heapBytes);
        FlushList ofLoop = flushes.computeIfAbsent(channel.eventLoop(), FlushList::new);
        ServerConnection connection = new ServerConnection(
                lastId.incrementAndGet(),
                channel,
                backPressure,
                isAtSecondPort ? outputOfSecond : output,
                ofLoop,
                openView,
                isAtSecondPort);
        CompletableFuture<Void> end = new CompletableFuture<>();
        open.put(connection, end);
        SocketAddress from = channel.remoteAddress();
        connection.onStranger(() -> {
            if (connection.isStranger() && channel.isActive()) {
                strangers.add(from, connection);
            } else {
                strangers.remove(from, connection);
            }
        });
        channel.pipeline().addLast(new RequestHandler(connection, handler, limits, channel, () -> {
            open.remove(connection);
            connections.release(heapBytes);
            strangers.remove(from, connection);
            end.complete(null);
        }));
        closeIfClosing(channel);
    }

    /** Closes a client that has not authenticated. Otherwise strangers could take all places. Returns whether there was one. */
    private boolean replaceStranger() {
        ServerConnection stranger = strangers.removeOne();
        if (stranger == null) {
            return false;
        }
        rejected.increment();
        stranger.close();
        return true;
    }

    private void closeIfClosing(Channel channel) {
        if (closing) {
            channel.close();
        }
    }

    private void turnAway(Channel channel) {
        turnAway(channel, FULL);
    }

    private void turnAway(Channel channel, String error) {
        rejected.increment();
        if (ServerTls.abortHandshake(channel)) {
            return;
        }
        channel.writeAndFlush(ByteBufUtil.writeAscii(channel.alloc(), error)).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public Collection<RespConnection> all() {
        return openView;
    }

    @Override
    public int max() {
        return Math.min(maxConnections, ports * OpenFiles.maxConnections());
    }

    @Override
    public void setMax(int count) {
        maxConnections = count;
    }

    @Override
    public int keepAliveSeconds() {
        return keepAliveSeconds;
    }

    @Override
    public void setKeepAliveSeconds(int seconds) {
        keepAliveSeconds = seconds;
    }

    @Override
    public long maxReplyBytes() {
        return output.maxItemBytes();
    }

    @Override
    public long rejected() {
        return rejected.sum();
    }

    @Override
    public long receivedBytes() {
        return flushes.values().stream()
                .mapToLong(list -> list.traffic().receivedBytes())
                .sum();
    }

    @Override
    public long sentBytes() {
        return flushes.values().stream()
                .mapToLong(list -> list.traffic().sentBytes())
                .sum();
    }

    /** Called every second. */
    void everySecond() {
        relieve(output, false);
        if (ports > 1) {
            relieve(outputOfSecond, true);
        }
        handler.everySecond();
    }

    /**
     * Closes connections that hold memory and make no progress, if others wait for memory, or unread messages use it up. Large requests
     * that are still arriving give way to an urgent claim, such as that for a popped element.
     */
    private void relieve(OutputBudget budget, boolean ofSecondPort) {
        boolean isUrgent = budget.account().ledger().hasUrgentClaim(System.nanoTime());
        if (isUrgent || budget.isAwaited() || budget.direct.messages.fillBudget()) {
            open.keySet().stream()
                    .filter(connection -> connection.isAtSecondPort() == ofSecondPort)
                    .forEach(connection -> connection.runOnLoop(() -> {
                        if (isUrgent) {
                            connection.refuseIncompleteRequest();
                        }
                        connection.closeIfStalled(STALL_NANOS);
                    }));
            budget.wake();
        }
    }

    /** Closes all connections and waits until they are closed. Due replies can still be sent within {@code graceMs}. */
    void close(int graceMs) {
        closing = true;
        undecided.all().forEach(Channel::close);
        open.keySet().forEach(connection -> connection.runOnLoop(() -> connection.serverCloses(handler)));
        CompletableFuture<Void> ended = CompletableFuture.allOf(open.values().toArray(CompletableFuture[]::new));
        ended.completeOnTimeout(null, graceMs, TimeUnit.MILLISECONDS).join();
        open.keySet().forEach(RespConnection::close);
        CompletableFuture.allOf(open.values().toArray(CompletableFuture[]::new)).join();
    }
}
