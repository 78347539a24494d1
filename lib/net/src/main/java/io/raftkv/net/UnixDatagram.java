package io.raftkv.net;

import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Sends a datagram to a Unix socket. The JDK has no such sockets, so this needs epoll.
 *
 * <p>Threads: any, which it blocks.
 */
public final class UnixDatagram {
    private static final int SEND_SECONDS = 10;

    private UnixDatagram() {}

    /** @param address a path, or {@code @} and a name of the abstract namespace */
    public static void send(String address, String text) throws IOException {
        if (!IoType.EPOLL.isAvailable()) {
            throw new IOException(
                    "the library for native sockets is not loaded; name a folder from which it may run by -Dio.netty.native.workdir");
        }
        EventLoopGroup loop =
                new ReportingLoops(1, new DefaultThreadFactory("raftkv-datagram", true), IoType.EPOLL.newFactory());
        try {
            Channel channel = await(loop.register(new EpollDomainDatagramChannel()));
            await(channel.connect(new DomainSocketAddress(address.replaceFirst("^@", "\0"))));
            await(channel.writeAndFlush(ByteBufUtil.writeUtf8(channel.alloc(), text)));
        } finally {
            loop.shutdownGracefully(0, SEND_SECONDS, TimeUnit.SECONDS); // Closes the channel.
        }
    }

    private static Channel await(ChannelFuture step) throws IOException {
        if (!step.awaitUninterruptibly(SEND_SECONDS, TimeUnit.SECONDS)) {
            throw new IOException("the receiver has not read for " + SEND_SECONDS + " s");
        } else if (!step.isSuccess()) {
            Throwable cause = step.cause();
            throw new IOException(
                    cause instanceof FileNotFoundException ? "there is no such socket" : SocketIo.reason(cause), cause);
        }
        return step.channel();
    }
}
