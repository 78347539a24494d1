package io.raftkv.net;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.net.BindException;
import java.net.NoRouteToHostException;
import java.nio.channels.NotYetConnectedException;
import java.nio.channels.UnresolvedAddressException;
import java.util.concurrent.ThreadFactory;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import jdk.net.ExtendedSocketOptions;

/**
 * Creates event loops with the fastest sockets of this machine: epoll on Linux, otherwise NIO. Native code is optional:
 * if the library cannot be loaded, the loops use NIO.
 *
 * <p>The system property {@value #PROPERTY} selects {@code epoll} or {@code nio}.
 *
 * <p>Threads: any.
 */
public final class SocketIo {
    static final String PROPERTY = "raftkv.io";

    private static final int KEEP_ALIVE_TESTS = 3;

    /** "bind(..) failed with error(-98): ", which native sockets put before the text of the operating system. */
    private static final Pattern NATIVE_CALL =
            Pattern.compile("^[\\w ]+\\(\\.\\.\\) failed( with error\\(-?\\d+\\))?: ?");

    private SocketIo() {}

    /** Selects the implementation on first use, so that a program without sockets loads no native code. */
    private static final class Selected {
        static final IoType TYPE = IoType.select(System.getProperty(PROPERTY, ""));
    }

    /** Creates event loops, which the caller closes. */
    public static EventLoopGroup newLoops(int threads, ThreadFactory factory) {
        return new ReportingLoops(threads, factory, Selected.TYPE.newFactory());
    }

    /** Like {@link #newLoops}, for work without sockets. */
    public static EventLoopGroup newLoopsWithoutSockets(int threads, ThreadFactory factory) {
        return new ReportingLoops(threads, factory, LocalIoHandler.newFactory());
    }

    /**
     * Prepares an outgoing connection on these loops. The system chooses its local port, which may be that of a server that does not
     * listen yet. {@code SO_REUSEADDR} lets the server listen there nevertheless, also in the minute after the connection has ended.
     */
    public static Bootstrap client(EventLoopGroup loops) {
        return new Bootstrap().group(loops).channel(clientChannel(loops)).option(ChannelOption.SO_REUSEADDR, true);
    }

    /** Prepares a listener on these loops, which leaves the process {@linkplain OpenFiles its own files}. The caller sets the class of the socket. */
    public static ServerBootstrap server(EventLoopGroup loops) {
        return new ServerBootstrap()
                .group(loops)
                .option(ChannelOption.RECVBUF_ALLOCATOR, new AcceptBatches())
                .handler(new AcceptLimit());
    }

    /** Returns the class of client sockets that fits the loops, which can be those of another program. */
    public static Class<? extends SocketChannel> clientChannel(EventLoopGroup loops) {
        return IoType.of(loops).client;
    }

    /** Returns the class of server sockets that fits the loops, which can be those of another program. */
    public static Class<? extends ServerSocketChannel> serverChannel(EventLoopGroup loops) {
        return IoType.of(loops).server;
    }

    /**
     * Lets the operating system test a connection that was idle for {@code seconds}, so that a peer without power does
     * not keep it open for hours. After 3 tests without a reply, the connection is closed.
     */
    public static void keepAlive(Channel channel, int seconds) {
        if (UnixSocket.addressOf(channel) != null) {
            return;
        }
        channel.config().setOption(ChannelOption.SO_KEEPALIVE, seconds > 0);
        if (seconds == 0) {
            return;
        }
        int interval = Math.max(1, seconds / KEEP_ALIVE_TESTS);
        if (channel instanceof EpollSocketChannel) {
            channel.config().setOption(EpollChannelOption.TCP_KEEPIDLE, seconds);
            channel.config().setOption(EpollChannelOption.TCP_KEEPINTVL, interval);
            channel.config().setOption(EpollChannelOption.TCP_KEEPCNT, KEEP_ALIVE_TESTS);
        } else if (channel instanceof NioSocketChannel) {
            channel.config().setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), seconds);
            channel.config().setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), interval);
            channel.config().setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT), KEEP_ALIVE_TESTS);
        }
    }

    /**
     * Returns whether a connection has failed, and not the program. Failures of TLS count too. If a connection breaks while it is being opened, or
     * before its first byte, native sockets may throw a {@link NotYetConnectedException}, which is no
     * {@link IOException}.
     */
    public static boolean isConnectionFailure(Throwable failure) {
        return failure instanceof IOException || failure instanceof NotYetConnectedException || isTlsFailure(failure);
    }

    /** Returns whether the cause of a failure is a TLS handshake that did not end in time. */
    public static boolean isHandshakeTimeout(Throwable failure) {
        return failure.getCause() instanceof SslHandshakeTimeoutException;
    }

    private static boolean isTlsFailure(Throwable failure) {
        return failure instanceof SSLException
                || failure instanceof DecoderException && failure.getCause() instanceof SSLException;
    }

    /**
     * Returns the text of the operating system for a failed socket, such as "Connection reset by peer", without the names
     * of native functions; or the reason why TLS failed.
     */
    public static String reason(Throwable failure) {
        if (isTlsFailure(failure)) {
            return TlsReasons.of(failure);
        }
        String text = String.valueOf(failure.getMessage());
        if (failure instanceof NoRouteToHostException) {
            return text.replaceFirst("^null", "No route to host"); // Native sockets give no text here.
        }
        if (failure instanceof NotYetConnectedException) {
            return "not connected"; // Such an exception has no text.
        }
        return NATIVE_CALL.matcher(text).replaceFirst("");
    }

    /** Returns the exception for a server that cannot listen. Its message names the address and the reason. */
    public static BindException bindFailure(String host, int port, Throwable cause) {
        String why = cause instanceof UnresolvedAddressException ? "unknown host" : reason(cause);
        BindException failure = new BindException("cannot listen at " + host + ":" + port + ": " + why);
        failure.initCause(cause);
        return failure;
    }
}
