package io.raftkv.raft.transport.netty;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.ChannelGroupFuture;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.net.tls.ServerTls;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends frames over TCP. Each server opens one link per lane to each server that it has messages for, and sends only on
 * these links. It receives on the links that the other servers have opened. A link is opened by the first frame and,
 * with growing pauses, after it broke.
 *
 * <pre>
 * send:    frame -> OutboundLink (handshake, queue limit) -> bytes
 * receive: bytes -> InboundLink (handshake, frames) -> Receiver
 * </pre>
 *
 * <p>Threads: any. The channels use the event loops passed to the constructor, which this class does not close.
 */
public final class NettyTransport implements Transport {
    /** The first byte of each link. A server that shares its port with another protocol recognises links by it. */
    public static final byte FIRST_BYTE = Handshake.FIRST_BYTE;

    private static final Logger LOG = LoggerFactory.getLogger(NettyTransport.class);
    private static final Lane[] LANES = Lane.values();

    private final String clusterId;
    private final long serverId;
    private final EventLoopGroup loops;
    private final LongFunction<@Nullable InetSocketAddress> addresses;
    private final int silentMs;
    private @Nullable PeerKey peerKey;
    private final Map<LinkKey, OutboundLink> links = new ConcurrentHashMap<>();
    private final Map<LinkKey, Channel> accepted = new ConcurrentHashMap<>();
    private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private volatile @Nullable Receiver receiver;
    private volatile boolean closed;
    private LongPredicate maySendTo = server -> true;

    private record LinkKey(long server, Lane lane) {}

    /**
     * @param addresses returns the address of a server, or null if it is not known yet; called whenever a link is
     *     opened
     * @param silentMs milliseconds without a message after which another connection to a server is opened, at least 8;
     *     recommended is the longest election time-out
     */
    public NettyTransport(
            String clusterId,
            long serverId,
            EventLoopGroup loops,
            LongFunction<@Nullable InetSocketAddress> addresses,
            int silentMs) {
        this.clusterId = clusterId;
        this.serverId = serverId;
        this.loops = loops;
        this.addresses = addresses;
        this.silentMs = silentMs;
    }

    /**
     * Uses TLS for all links. Both sides of a link must have the peer key; others are refused. Must be called before {@link #start}.
     *
     * @return this transport
     */
    public NettyTransport secure(@Nullable PeerKey key) {
        peerKey = key;
        return this;
    }

    /**
     * Reads the peer key from a file, see {@link #secure(PeerKey)}.
     *
     * @throws IOException if the file cannot be used; the message names it and the reason
     */
    public void secure(Path file) throws IOException {
        peerKey = PeerKey.open(file);
    }

    @Override
    public void start(Receiver newReceiver) {
        receiver = newReceiver;
    }

    /**
     * Listens for other servers on a separate port, for a server that shares no port with another protocol.
     *
     * @return the port, which the operating system selects if {@code address} has port 0
     */
    public int listen(InetSocketAddress address) throws IOException {
        ServerTls tls = peerKey == null ? null : ServerTls.open(peerKey, null);
        Channel listener = new ServerBootstrap()
                .group(loops)
                .channel(SocketIo.serverChannel(loops))
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        accept(channel);
                        if (tls != null) {
                            tls.accept(channel);
                        }
                    }
                })
                .bind(address)
                .awaitUninterruptibly()
                .channel();
        if (!listener.isActive()) {
            throw new IOException("cannot listen on " + address + " for other servers; check that the port is free");
        }
        channels.add(listener);
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /** Drops each frame whose receiver fails the test, also on an open link. Must be called before {@link #start}. */
    public NettyTransport sendOnlyTo(LongPredicate servers) {
        maySendTo = servers;
        return this;
    }

    /**
     * Takes over a connection whose first byte is {@link #FIRST_BYTE}, after a TLS handshake if there was one. That byte must not be
     * consumed yet.
     */
    public void accept(Channel channel) {
        channels.add(channel);
        channel.pipeline().addLast(new InboundLink(this));
        if (closed) {
            channel.close();
        }
    }

    @Override
    public void send(long server, Lane lane, ByteBuffer frame) {
        send(server, lane, frame, Bytes.EMPTY);
    }

    @Override
    public void send(long server, Lane lane, ByteBuffer head, Bytes tail) {
        if (!closed && maySendTo.test(server)) {
            links.computeIfAbsent(new LinkKey(server, lane), key -> new OutboundLink(this, server, lane))
                    .send(head, tail);
        }
    }

    @Override
    public long queuedBytes(long server) {
        OutboundLink link = links.get(new LinkKey(server, Lane.CONTROL));
        return link == null ? 0 : link.queuedBytes();
    }

    @Override
    public @Nullable String whyUnreachable(long server) {
        OutboundLink link = links.get(new LinkKey(server, Lane.CONTROL));
        return link == null ? null : link.whyDown();
    }

    @Override
    public void close() {
        closed = true;
        ChannelGroupFuture closing = channels.close();
        // Event loops that are shutting down close their channels, and may not complete this future.
        if (!loops.isShuttingDown() && !NettyLoop.awaitOutside(loops, closing)) {
            LOG.warn("a task blocks an event loop; its connections are closed after that task");
        }
        links.clear();
    }

    // Used by the links.

    /** Returns how links are opened with TLS; null without a peer key. */
    @Nullable
    ClientTls tls() {
        return peerKey == null ? null : peerKey.client();
    }

    /** Returns whether the other side of a link lacks the peer key. */
    boolean isStranger(Channel channel) {
        return peerKey != null && !ServerTls.isMember(channel);
    }

    int silentMs() {
        return silentMs;
    }

    String clusterId() {
        return clusterId;
    }

    long serverId() {
        return serverId;
    }

    EventLoopGroup loops() {
        return loops;
    }

    boolean isClosed() {
        return closed;
    }

    @Nullable
    InetSocketAddress addressOf(long server) {
        return addresses.apply(server);
    }

    /** Names a server in log messages: by its address, or by its id if the address is not known. */
    String nameOf(long server) {
        InetSocketAddress address = addressOf(server);
        return "server "
                + (address == null ? Long.toHexString(server) : address.getHostString() + ":" + address.getPort());
    }

    void opened(Channel channel) {
        channels.add(channel);
        if (closed) {
            channel.close();
        }
    }

    /** A server opened a link. Its previous link is dead, even if this side has not noticed that. */
    void accepted(long server, Lane lane, Channel channel) {
        Channel before = accepted.put(new LinkKey(server, lane), channel);
        OutboundLink back = links.get(new LinkKey(server, lane));
        if (before != null) {
            before.close();
            if (back != null) {
                back.peerReconnected();
            }
        }
        linkChanged(server, lane, true);
    }

    void lost(long server, Lane lane, Channel channel) {
        if (accepted.remove(new LinkKey(server, lane), channel)) {
            linkChanged(server, lane, false);
        }
    }

    boolean reserve(int frameBytes) {
        Receiver to = receiver;
        return to != null && to.reserve(frameBytes);
    }

    void release(int frameBytes) {
        Objects.requireNonNull(receiver).release(frameBytes);
    }

    void received(long server, ByteBuffer frame) {
        // A message in one lane is often the reply to one in the other lane.
        for (Lane lane : LANES) {
            OutboundLink back = links.get(new LinkKey(server, lane));
            if (back != null) {
                back.messageReceived();
            }
        }
        Receiver to = receiver;
        if (to != null && !closed) {
            to.received(server, frame);
        }
    }

    /** Reports only changes of the control lane, because only these show whether the server is alive. */
    void linkChanged(long server, Lane lane, boolean up) {
        Receiver to = receiver;
        if (to != null && !closed && lane == Lane.CONTROL) {
            to.linkChanged(server, up);
        }
    }
}
