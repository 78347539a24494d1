package io.raftkv.raft.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.SocketChannel;
import io.raftkv.net.HostLookup;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.netty.Handshake.Reply;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends frames to one server in one lane. While no connection is open, frames are dropped: Raft repeats what is still
 * needed.
 *
 * <p>If the network to a host is cut, connections stay open, and TCP may need seconds after the cut before it resends
 * lost data. So if the server sends nothing for an election time-out, a second connection is opened, repeatedly until
 * one succeeds, and replaces the old one. The old connection is used until then, so a server that is only slow loses
 * nothing.
 *
 * <p>Threads: any.
 */
final class OutboundLink {
    private static final Logger LOG = LoggerFactory.getLogger(OutboundLink.class);

    private static final long MAX_QUEUED_BYTES = 64 << 20;
    static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int WELCOME_TIMEOUT_MS = 2000;

    private final NettyTransport transport;
    private final long peer;
    private final Lane lane;
    /**
     * Time without a message from the server after which a new connection is opened. Servers reply to almost every
     * message.
     */
    private final long silentNanos;

    private final AtomicLong queued = new AtomicLong();
    private volatile @Nullable Channel up;
    private volatile long progressNanos;
    private volatile boolean unanswered;
    private volatile long unansweredNanos;
    private volatile long lastSendNanos;
    /** Why the last connection broke or could not be opened; null before the first attempt. */
    private volatile @Nullable String whyDown;

    // Guarded by this.
    private boolean connecting;
    /** The old connection broke while the new one was being opened. The receiver is notified only if that fails. */
    private boolean brokeMeanwhile;

    private long upSinceNanos;
    private long pauseNanos = FIRST_PAUSE_NANOS;
    private long notBeforeNanos = System.nanoTime();
    private @Nullable String lastReportedFailure;
    /** When a missing address is logged. A program may set it a moment after the first message. */
    private final long addressDueNanos;

    private boolean hasReportedAddress;

    OutboundLink(NettyTransport transport, long peer, Lane lane) {
        this.transport = transport;
        this.peer = peer;
        this.lane = lane;
        this.silentNanos = TimeUnit.MILLISECONDS.toNanos(transport.silentMs());
        this.addressDueNanos = System.nanoTime() + silentNanos;
    }

    /** Returns why no connection is open, or null if one is open or the first attempt has not ended. */
    @Nullable
    String whyDown() {
        return up == null ? whyDown : null;
    }

    long queuedBytes() {
        return queued.get();
    }

    void send(ByteBuffer head, Bytes tail) {
        Channel channel = up;
        if (channel == null) {
            connect();
            return;
        }
        if (isSilent()) {
            connect();
        }
        int length = head.remaining() + tail.length();
        if (queued.get() > 0 && System.nanoTime() - progressNanos > STALLED_NANOS) {
            LOG.warn("{} has received no data for 5 s; closing the link and connecting again", transport.nameOf(peer));
            channel.close();
            return;
        }
        if (queued.get() + length > MAX_QUEUED_BYTES) {
            return;
        }
        ByteBuf out = channel.alloc().directBuffer(Integer.BYTES + length);
        out.writeInt(length).writeBytes(head);
        if (!tail.isEmpty()) {
            out.writeBytes(tail.asByteBuffer());
        }
        if (queued.getAndAdd(length) == 0) {
            progressNanos = System.nanoTime();
        }
        channel.writeAndFlush(out).addListener(done -> {
            queued.addAndGet(-length);
            progressNanos = System.nanoTime();
        });
    }

    /** The server has sent a message, on any of its own links. */
    void messageReceived() {
        if (unanswered) {
            unanswered = false;
        }
    }

    /**
     * The server has opened a new link to this one. It does so when it receives nothing from here, so this connection
     * may be dead too, and is replaced. A new connection is not replaced, because otherwise both servers would replace
     * their connections again and again.
     */
    void peerReconnected() {
        boolean isOld;
        synchronized (this) {
            isOld = up != null && System.nanoTime() - upSinceNanos > silentNanos;
        }
        if (isOld) {
            connect();
        }
    }

    /**
     * Returns whether the server has sent nothing while it received frames. After a long pause the time starts again,
     * because the last frame before the pause may not need a reply.
     */
    private boolean isSilent() {
        long now = System.nanoTime();
        boolean rested = now - lastSendNanos > silentNanos / 2;
        lastSendNanos = now;
        if (unanswered && !rested) {
            return now - unansweredNanos > silentNanos;
        }
        unansweredNanos = now;
        unanswered = true;
        return false;
    }

    private synchronized void connect() {
        if (connecting || System.nanoTime() - notBeforeNanos < 0 || transport.isClosed()) {
            return;
        }
        InetSocketAddress address = transport.addressOf(peer);
        if (address == null) {
            noAddress();
            return;
        }
        connecting = true;
        if (up != null && lastReportedFailure == null) {
            LOG.info(
                    "{} has not replied for {} ms; opening another link", transport.nameOf(peer), transport.silentMs());
        }
        CompletableFuture<InetAddress> host = address.isUnresolved()
                ? HostLookup.SYSTEM.findLater(address.getHostString())
                : CompletableFuture.completedFuture(address.getAddress());
        host.whenComplete((ip, failure) -> {
            if (failure == null) {
                connect(new InetSocketAddress(ip, address.getPort()));
            } else {
                openFailed("cannot connect: unknown host " + address.getHostString());
            }
        });
    }

    /** Guarded by this. */
    private void noAddress() {
        whyDown = "no address for server " + Long.toHexString(peer);
        if (lane == Lane.CONTROL && !hasReportedAddress && System.nanoTime() - addressDueNanos >= 0) {
            hasReportedAddress = true;
            LOG.warn("{}; it receives no messages until this server has its address", whyDown);
        }
    }

    private void connect(InetSocketAddress address) {
        if (transport.isClosed()) {
            return; // The event loops may have ended during the lookup.
        }
        SocketIo.client(transport.loops())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, transport.silentMs() / 2)
                .handler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        transport.opened(channel);
                        channel.pipeline().addLast(new HandshakeHandler());
                        ClientTls tls = transport.tls();
                        if (tls != null) {
                            tls.start(channel, address.getHostString(), address.getPort(), WELCOME_TIMEOUT_MS);
                        }
                    }
                })
                .connect(address)
                .addListener(done -> {
                    if (!done.isSuccess()) {
                        openFailed("cannot connect: " + SocketIo.reason(done.cause()));
                    }
                });
    }

    private void up(Channel channel) {
        Channel before;
        synchronized (this) {
            before = up;
            connecting = false;
            brokeMeanwhile = false;
            pauseNanos = FIRST_PAUSE_NANOS;
            lastReportedFailure = null;
            unanswered = false;
            up = channel;
            upSinceNanos = System.nanoTime();
            progressNanos = upSinceNanos;
        }
        if (before != null) {
            before.close();
        }
        LOG.debug("the link to {} is up", transport.nameOf(peer));
    }

    /** The attempt to open a connection failed. */
    private void openFailed(String why) {
        boolean isLost;
        synchronized (this) {
            connecting = false;
            isLost = brokeMeanwhile;
            brokeMeanwhile = false;
            pause(why);
        }
        if (isLost) {
            transport.linkChanged(peer, lane, false);
        }
    }

    /** An open connection broke. */
    private void broke(Channel channel, String why) {
        synchronized (this) {
            if (!channel.equals(up)) {
                return; // A new connection has replaced it.
            }
            up = null;
            brokeMeanwhile = connecting;
            pause(why);
            if (connecting) {
                return;
            }
        }
        transport.linkChanged(peer, lane, false);
    }

    /** Guarded by this. */
    private void pause(String why) {
        notBeforeNanos = System.nanoTime() + pauseNanos;
        pauseNanos = Math.min(2 * pauseNanos, silentNanos / 4);
        whyDown = "no link to " + transport.nameOf(peer) + " (" + why + ")";
        if (!why.equals(lastReportedFailure) && !transport.isClosed()) {
            lastReportedFailure = why;
            LOG.info("{}; retrying", whyDown);
        }
    }

    /** Sends the handshake, and uses the channel after the server has accepted it. */
    private final class HandshakeHandler extends SimpleChannelInboundHandler<ByteBuf> {
        private boolean welcome;
        private String why = "closed by the peer";

        @Override
        public void channelActive(ChannelHandlerContext context) {
            ByteBuf hello = context.alloc().buffer();
            new Handshake(lane, transport.serverId(), peer, transport.clusterId()).writeTo(hello);
            context.writeAndFlush(hello);
            context.executor()
                    .schedule(
                            () -> {
                                if (!welcome) {
                                    why = "no reply to the handshake";
                                    context.close();
                                }
                            },
                            WELCOME_TIMEOUT_MS,
                            TimeUnit.MILLISECONDS);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf in) {
            if (welcome || !in.isReadable()) {
                return;
            }
            Reply reply = Reply.of(in.readByte());
            if (reply == Reply.WELCOME) {
                welcome = true;
                up(context.channel());
                transport.linkChanged(peer, lane, true);
            } else {
                why = "refused: " + reply.text;
                context.close();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            if (welcome) {
                broke(context.channel(), why);
            } else {
                openFailed(why);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            if (!SocketIo.isConnectionFailure(cause)) {
                LOG.warn(
                        "closing the link to {} after an internal error",
                        context.channel().remoteAddress(),
                        cause);
            }
            why = SocketIo.reason(cause);
            context.close();
        }
    }
}
