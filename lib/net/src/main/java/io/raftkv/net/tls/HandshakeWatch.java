package io.raftkv.net.tls;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.raftkv.net.TlsReasons;

/**
 * Closes a connection whose handshake fails, and logs the reason. Removes itself after the handshake.
 *
 * <p>Threads: the channel's loop.
 */
final class HandshakeWatch extends ChannelInboundHandlerAdapter {
    private boolean isRefused;

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (!(event instanceof SslHandshakeCompletionEvent end)) {
            context.fireUserEventTriggered(event);
        } else if (end.isSuccess()) {
            context.pipeline().remove(this);
        } else {
            refuse(context, end.cause());
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        refuse(context, cause);
    }

    private void refuse(ChannelHandlerContext context, Throwable cause) {
        if (!isRefused) { // A failure is reported as an event and as an exception.
            isRefused = true;
            RefusedConnections.log(context.channel().remoteAddress(), TlsReasons.of(cause));
            context.close();
        }
    }
}
