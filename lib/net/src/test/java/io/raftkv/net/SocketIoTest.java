package io.raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.local.LocalIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.channels.NotYetConnectedException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class SocketIoTest {
    private static final IoType STANDARD = Epoll.isAvailable() ? IoType.EPOLL : IoType.NIO;

    @Test
    void selectsEpollWhereItIsAvailable() {
        assertThat(IoType.select("")).isEqualTo(STANDARD);
        assertThat(IoType.select("nio")).isEqualTo(IoType.NIO);
    }

    @Test
    void anUnknownNameCausesOneWarning() {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger(IoType.class);
        logger.addAppender(log);
        try {
            assertThat(IoType.select("select")).isEqualTo(STANDARD);
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("raftkv.io=select is unknown or not available here; using " + STANDARD);
    }

    /** Null stands for the loops that servers and clients create. */
    @ParameterizedTest
    @NullSource
    @EnumSource(IoType.class)
    void socketsFitTheLoopsAndErrorsNameNoNativeFunction(IoType type) throws Exception {
        if (type != null && !type.isAvailable()) {
            return;
        }
        DefaultThreadFactory threads = new DefaultThreadFactory("test-loop", true);
        EventLoopGroup loops = type == null
                ? SocketIo.newLoops(1, threads)
                : new MultiThreadIoEventLoopGroup(1, threads, type.newFactory());
        ChannelInitializer<Channel> idle = new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {}
        };
        try {
            ServerBootstrap server = new ServerBootstrap()
                    .group(loops)
                    .channel(SocketIo.serverChannel(loops))
                    .childHandler(idle);
            Bootstrap client = SocketIo.client(loops.next()).handler(idle);
            Channel listener = server.bind("127.0.0.1", 0).sync().channel();
            SocketAddress address = listener.localAddress();
            Channel connection = client.connect(address).sync().channel();
            assertThat(connection.remoteAddress()).isEqualTo(address);
            // Other connections may share a port that the system has chosen, so this one has a port of its own.
            SocketAddress local = new InetSocketAddress("127.0.0.1", FreePorts.next());
            client.connect(address, local).sync();
            assertThat(server.bind(local).awaitUninterruptibly().cause())
                    .as("a server at the port of a connection")
                    .isNull();

            ChannelFuture taken = server.bind(address).awaitUninterruptibly();
            assertThat(SocketIo.reason(taken.cause())).isEqualTo("Address already in use");
            try (Socket deaf = new Socket()) {
                deaf.bind(new InetSocketAddress("127.0.0.1", 0)); // But does not listen.
                ChannelFuture refused =
                        client.connect(deaf.getLocalSocketAddress()).awaitUninterruptibly();
                assertThat(SocketIo.reason(refused.cause())).startsWith("Connection refused");
            }
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    @Test
    void loopsOfAnotherKindGetNioSockets() {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
        assertThat(SocketIo.clientChannel(loops)).isEqualTo(IoType.NIO.client);
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"recvAddress(..) failed with error(-104): ", "io_uring read(..) failed: ", ""})
    void reasonsAreTheTextOfTheOperatingSystem(String call) {
        assertThat(SocketIo.reason(new IOException(call + "Connection reset by peer")))
                .isEqualTo("Connection reset by peer");
        assertThat(List.of(
                        SocketIo.reason(new NoRouteToHostException()),
                        SocketIo.reason(new NoRouteToHostException("null: /10.0.0.1:7"))))
                .containsExactly("No route to host", "No route to host: /10.0.0.1:7");
    }

    @Test
    void aConnectionThatBreaksAtItsStartIsNoInternalError() {
        NotYetConnectedException early = new NotYetConnectedException();
        assertThat(SocketIo.isConnectionFailure(early)).isTrue();
        assertThat(SocketIo.reason(early)).isEqualTo("not connected");
        assertThat(SocketIo.isConnectionFailure(new IllegalStateException())).isFalse();
    }

    @Test
    void aTimerThatFailsIsLoggedAndRepeated() throws InterruptedException {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger(ReportingLoops.class);
        logger.addAppender(log);
        EventLoopGroup loops = SocketIo.newLoopsWithoutSockets(1, new DefaultThreadFactory("test"));
        CountDownLatch runs = new CountDownLatch(3);
        try {
            loops.schedule((Runnable) List.of().iterator()::next, 0, TimeUnit.MILLISECONDS);
            loops.scheduleWithFixedDelay(
                    () -> {
                        runs.countDown();
                        if (runs.getCount() == 2) {
                            throw new IllegalStateException("on purpose");
                        }
                    },
                    1,
                    1,
                    TimeUnit.MILLISECONDS);
            assertThat(runs.await(30, TimeUnit.SECONDS)).isTrue();
            Runnable duringShutdown = () -> {
                loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
                throw new RejectedExecutionException("not worth a line");
            };
            loops.schedule(duringShutdown, 0, TimeUnit.MILLISECONDS).sync();
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
            logger.detachAppender(log);
        }
        assertThat(log.list).hasSize(2).allMatch(event -> event.getThrowableProxy() != null);
    }
}
