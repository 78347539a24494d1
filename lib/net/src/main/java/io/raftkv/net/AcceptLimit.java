package io.raftkv.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;

/**
 * Stops a listener from accepting while the process has {@link OpenFiles#maxAccepted} connections; further ones wait in the kernel. The limit
 * of a port is not enough: another loop refuses a connection, and a burst can take all files until then.
 *
 * <p>Threads: the loop of the listener.
 */
final class AcceptLimit extends ChannelInboundHandlerAdapter {
    private static final int RETRY_MS = 10;

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        Runnable release = ConnectionCount.OF_PROCESS.accept();
        ((Channel) accepted).closeFuture().addListener(closed -> release.run());
        if (context.channel().config().isAutoRead()) {
            adjust(context.channel());
        }
        context.fireChannelRead(accepted);
    }

    private static void adjust(Channel listener) {
        boolean isFull = ConnectionCount.OF_PROCESS.isFull();
        if (listener.isOpen()) {
            listener.config().setAutoRead(!isFull);
            if (isFull) {
                listener.eventLoop().schedule(() -> adjust(listener), RETRY_MS, TimeUnit.MILLISECONDS);
            }
        }
    }
}
