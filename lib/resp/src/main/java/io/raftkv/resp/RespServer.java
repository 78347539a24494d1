package io.raftkv.resp;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ScheduledFuture;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.SocketIo;
import io.raftkv.net.UnixSocket;
import io.raftkv.net.tls.ServerTls;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A RESP server. It can share its port with one other protocol, and listen on further ports.
 *
 * <pre>{@code
 * RespServer server = RespServer.builder().port(6379).handler(commandTable).start();
 * ...
 * server.close();
 * }</pre>
 *
 * <p>Threads: any.
 */
public final class RespServer implements AutoCloseable {
    private final Channel listener;
    /** The second port, and the further ones. */
    private final List<Channel> others;

    private final ConnectionRegistry connections;
    private final @Nullable EventLoopGroup ownGroup;
    private final int closeGraceMs;

    private RespServer(
            Channel listener,
            List<Channel> others,
            ConnectionRegistry connections,
            @Nullable EventLoopGroup ownGroup,
            int closeGraceMs) {
        this.listener = listener;
        this.others = new CopyOnWriteArrayList<>(others);
        this.connections = connections;
        this.ownGroup = ownGroup;
        this.closeGraceMs = closeGraceMs;
    }

    public static Builder builder() {
        return new Builder();
    }

    /** Returns the port on which the server listens. */
    public int port() {
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /** Returns the port of {@link Builder#secondPort}, or 0 if there is none. */
    public int secondPort() {
        return !others.isEmpty() && others.get(0).localAddress() instanceof InetSocketAddress second
                ? second.getPort()
                : 0;
    }

    /**
     * Listens at a further address, whose clients are like those of {@link Builder#secondPort}. Must not run beside {@link #close}.
     *
     * @param needsTls whether clients without TLS receive an error and are closed
     * @param isAllowed tests the address to which a client has connected; it is closed otherwise. A wildcard listens for IPv4 and IPv6
     * @throws BindException if the address is not available; the message names it
     */
    public void listenAlso(String host, int port, boolean needsTls, Predicate<InetAddress> isAllowed)
            throws BindException {
        others.add(listen(listener.eventLoop().parent(), host, port, channel -> {
            if (isAllowed.test(((InetSocketAddress) channel.localAddress()).getAddress())) {
                connections.accept(channel, true, needsTls);
            } else {
                channel.close();
            }
        }));
    }

    /** Like {@link #listenAlso(String, int, boolean, Predicate)}, at a Unix socket. Its clients never need TLS. */
    public void listenAlso(UnixSocket socket) throws IOException {
        EventLoopGroup loops = listener.eventLoop().parent();
        others.add(socket.listen(bootstrap(loops, channel -> connections.accept(channel, true, false)), loops));
    }

    private static ServerBootstrap bootstrap(EventLoopGroup loops, Consumer<Channel> acceptor) {
        return SocketIo.server(loops)
                .option(ChannelOption.SO_BACKLOG, 1024)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        acceptor.accept(channel);
                    }
                });
    }

    private static Channel listen(EventLoopGroup loops, String host, int number, Consumer<Channel> acceptor)
            throws BindException {
        ServerBootstrap bootstrap = bootstrap(loops, acceptor)
                .channel(SocketIo.serverChannel(loops))
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true);

        ChannelFuture bound = bootstrap.bind(host, number).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw SocketIo.bindFailure(host, number, bound.cause());
        }
        return bound.channel();
    }

    /** Returns the number of connected clients. */
    public int connectionCount() {
        return connections.count();
    }

    /**
     * Stops listening, executes no more commands, waits up to {@link Builder#closeGraceMs} for due replies, and closes
     * all connections. The handler has been called for the end of each connection when this method returns. Connections
     * of the other protocol are not closed.
     *
     * @throws IllegalStateException if called on one of the server's event loops, which would deadlock
     */
    @Override
    public void close() {
        for (EventExecutor loop : listener.eventLoop().parent()) {
            if (loop.inEventLoop()) {
                throw new IllegalStateException("a server cannot be closed on its own event loop");
            }
        }
        // A closed listener means that the caller has shut down the event loops first, which has closed everything.
        if (listener.isOpen()) {
            listener.close().syncUninterruptibly();
        }
        others.stream().filter(Channel::isOpen).forEach(other -> other.close().syncUninterruptibly());
        connections.close(closeGraceMs);
        if (ownGroup != null) {
            ownGroup.shutdownGracefully(0, closeGraceMs, TimeUnit.MILLISECONDS).syncUninterruptibly();
        }
    }

    /** Settings of a server. Only {@link #handler} is required. */
    public static final class Builder {
        private String host = "127.0.0.1";
        private int port;
        private int secondPort = -1;
        private boolean listensLater;
        private final List<Integer> furtherPorts = new ArrayList<>();
        private long firstId = 1;
        private @Nullable EventLoopGroup group;
        private @Nullable RespHandler handler;
        private RespLimits limits = RespLimits.DEFAULT;
        private BackPressure backPressure = BackPressure.DEFAULT;
        private int maxConnections = 10_000; // As in Redis. A connection needs a few kilobytes.
        private int closeGraceMs = 1_000;
        private @Nullable OtherProtocol other;
        private @Nullable ServerTls tls;
        private boolean onlyTls;
        private @Nullable Ledger ledger;

        private Builder() {}

        /** Address on which the server listens; default 127.0.0.1. */
        public Builder host(String address) {
            host = address;
            return this;
        }

        /** Port on which the server listens; default 0, which selects a free port. */
        public Builder port(int number) {
            port = number;
            return this;
        }

        /**
         * A second port, without the other protocol; 0 selects a free one. Its clients have the same handler, and count towards the same
         * {@link #maxConnections}. See {@link RespConnection#isAtSecondPort}.
         */
        public Builder secondPort(int number) {
            secondPort = number;
            return this;
        }

        /** A port beside the second one. Its clients differ from those only in {@link RespConnection#localPort}. */
        public Builder furtherPort(int number) {
            furtherPorts.add(number);
            return this;
        }

        /** Reserves the memory of a second port, for {@link RespServer#listenAlso}. */
        public Builder secondPortLater() {
            listensLater = true;
            return this;
        }

        /** The {@link RespConnection#id} of the first connection; default 1. */
        public Builder firstConnectionId(long id) {
            firstId = id;
            return this;
        }

        /** Event loops, which the server does not close. By default the server creates two of its own. */
        public Builder bossAndWorkers(EventLoopGroup shared) {
            group = shared;
            return this;
        }

        /** Handler of the commands; required. */
        public Builder handler(RespHandler commandHandler) {
            handler = commandHandler;
            return this;
        }

        /** The ledger in which the server opens the accounts of its clients. By default it has one of its own, for the whole heap. */
        public Builder ledger(Ledger ofProcess) {
            ledger = ofProcess;
            return this;
        }

        /** Limits for requests; default {@link RespLimits#DEFAULT}. */
        public Builder limits(RespLimits newLimits) {
            limits = newLimits;
            return this;
        }

        /**
         * Highest number of clients; default 10,000. Further ones take the places of clients that have not authenticated. If there are none,
         * they receive an error and are closed. Members of the cluster always have a place.
         */
        public Builder maxConnections(int count) {
            maxConnections = count;
            return this;
        }

        /**
         * Limits at which the server stops reading from a connection: commands without a reply (default 1,024), and
         * bytes of unfinished requests, kept replies or unread output (default 1 MiB). Reading continues at half of the
         * limit. The other protocol is not affected.
         */
        public Builder backPressure(int maxPendingReplies, int maxPendingBytes) {
            int pushBytes = Math.max(maxPendingBytes, BackPressure.DEFAULT.maxPushBytes());
            backPressure = new BackPressure(maxPendingReplies, maxPendingBytes, pushBytes);
            return this;
        }

        /** Milliseconds for which {@link RespServer#close} waits for due replies; default 1,000. */
        public Builder closeGraceMs(int ms) {
            closeGraceMs = ms;
            return this;
        }

        /**
         * Passes connections whose first byte is {@code firstByte} to another protocol. The installer runs on the
         * connection's event loop and adds its handlers to an empty pipeline. They receive all bytes, including the
         * first one.
         */
        public Builder otherProtocol(byte firstByte, Consumer<Channel> installer) {
            other = new OtherProtocol(firstByte, installer);
            return this;
        }

        /**
         * Accepts TLS on the same port, for both protocols.
         *
         * @param isRequired whether connections of clients without TLS receive an error and are closed
         */
        public Builder tls(@Nullable ServerTls certificates, boolean isRequired) {
            tls = certificates;
            onlyTls = isRequired;
            return this;
        }

        /**
         * Starts the server.
         *
         * @throws BindException if the address is not available; the message names it
         */
        public RespServer start() throws BindException {
            RespHandler commands = Objects.requireNonNull(handler, "a server needs a handler");
            ConnectionRegistry connections = new ConnectionRegistry(
                    commands,
                    limits,
                    backPressure,
                    maxConnections,
                    other,
                    tls,
                    onlyTls,
                    firstId,
                    secondPort < 0 && !listensLater ? 1 : 2,
                    ledger == null ? Ledger.ofHeap() : ledger);
            commands.opened(connections);
            EventLoopGroup own = group == null ? newGroup() : null;
            EventLoopGroup loops = own != null ? own : Objects.requireNonNull(group);
            Consumer<Channel> atSecond = channel -> connections.accept(channel, true, false);
            Channel first = null;
            List<Channel> others = new ArrayList<>();
            try {
                first = listen(loops, host, port, channel -> connections.accept(channel, false, false));
                if (secondPort >= 0) {
                    others.add(listen(loops, host, secondPort, atSecond));
                }
                if (secondPort >= 0 || listensLater) {

                    for (int further : furtherPorts) {
                        others.add(listen(loops, host, further, atSecond));
                    }
                }
                ScheduledFuture<?> relief =
                        first.eventLoop().scheduleWithFixedDelay(connections::everySecond, 1, 1, TimeUnit.SECONDS);
                first.closeFuture().addListener(closed -> relief.cancel(false));
                return new RespServer(first, others, connections, own, closeGraceMs);
            } catch (BindException e) {
                if (first != null) {
                    new RespServer(first, others, connections, own, closeGraceMs).close();
                } else if (own != null) {
                    own.shutdownGracefully(0, closeGraceMs, TimeUnit.MILLISECONDS);
                }
                throw e;
            }
        }

        private static EventLoopGroup newGroup() {
            return SocketIo.newLoops(2, new DefaultThreadFactory("raftkv-resp-loop"));
        }
    }
}
