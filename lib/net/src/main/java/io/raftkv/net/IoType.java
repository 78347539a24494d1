package io.raftkv.net;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.NetUtil;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The implementations of sockets. */
enum IoType {
    EPOLL(EpollIoHandler.class, EpollSocketChannel.class, EpollServerSocketChannel.class) {
        @Override
        boolean isAvailable() {
            return canLoadLibraries() && Epoll.isAvailable();
        }

        @Override
        IoHandlerFactory newFactory() {
            return EpollIoHandler.newFactory();
        }

        @Override
        ChannelFuture bind(ServerBootstrap bootstrap, Path socket) {
            return bootstrap
                    .channel(EpollServerDomainSocketChannel.class)
                    .bind(new DomainSocketAddress(socket.toString()));
        }
    },
    NIO(NioIoHandler.class, NioSocketChannel.class, NioServerSocketChannel.class) {
        @Override
        boolean isAvailable() {
            return true;
        }

        @Override
        IoHandlerFactory newFactory() {
            return NioIoHandler.newFactory();
        }

        @Override
        ChannelFuture bind(ServerBootstrap bootstrap, Path socket) {
            return bootstrap.channel(NioServerDomainSocketChannel.class).bind(UnixDomainSocketAddress.of(socket));
        }
    };

    private static final Logger LOG = LoggerFactory.getLogger(IoType.class);

    final Class<? extends SocketChannel> client;
    final Class<? extends ServerSocketChannel> server;
    private final Class<? extends IoHandler> handler;

    IoType(
            Class<? extends IoHandler> handler,
            Class<? extends SocketChannel> client,
            Class<? extends ServerSocketChannel> server) {
        this.handler = handler;
        this.client = client;
        this.server = server;
    }

    abstract boolean isAvailable();

    abstract IoHandlerFactory newFactory();

    /** Listens at a Unix socket. */
    abstract ChannelFuture bind(ServerBootstrap bootstrap, Path socket);

    /**
     * Selects an implementation by name. Without a name, selects epoll, or NIO if epoll is not available. Warns if the
     * named implementation cannot be used.
     */
    static IoType select(String name) {
        for (IoType type : values()) {
            if (type.toString().equals(name) && type.isAvailable()) {
                return type;
            }
        }
        IoType standard = EPOLL.isAvailable() ? EPOLL : NIO;
        if (!name.isEmpty()) {
            LOG.warn("{}={} is unknown or not available here; using {}", SocketIo.PROPERTY, name, standard);
        }
        return standard;
    }

    /** Returns whether Java loads native libraries without a warning. That needs {@code --enable-native-access}. */
    private static boolean canLoadLibraries() {
        return NetUtil.class.getModule().isNativeAccessEnabled();
    }

    /** Returns the implementation that the loops of a group use. */
    static IoType of(EventLoopGroup loops) {
        for (IoType type : values()) {
            if (loops instanceof IoEventLoopGroup group && group.isIoType(type.handler)) {
                return type;
            }
        }
        return NIO;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
