package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.ServerTls;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects the protocol of a connection by its first byte, and replaces itself by the handlers of that protocol. Those
 * handlers see {@code channelActive} and then all bytes, as if the connection were new. If the connection begins with TLS, this class
 * detects the protocol by the first decrypted byte.
 *
 * <p>Threads: the channel's loop.
 */
final class ProtocolSniffer extends ChannelInboundHandlerAdapter {
    /** The error for a client without TLS. */
    static final String ONLY_TLS =
            "ERR this port accepts only TLS connections; with redis-cli, add --tls --cacert FILE";

    private final @Nullable OtherProtocol other;
    private final Consumer<Channel> respInstaller;
    private final Runnable onDecided;
    private final @Nullable ServerTls tls;
    private final boolean onlyTls;
    private boolean isEncrypted;

    /** @param onlyTls whether clients must use TLS; the other protocol has rules of its own */
    ProtocolSniffer(
            @Nullable OtherProtocol other,
            Consumer<Channel> respInstaller,
            Runnable onDecided,
            @Nullable ServerTls tls,
            boolean onlyTls) {
        this.other = other;
        this.respInstaller = respInstaller;
        this.onDecided = onDecided;
        this.tls = tls;
        this.onlyTls = onlyTls;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        // TLS still delivers what it has decrypted when a failed write has closed the channel.
        if (!bytes.isReadable() || !ctx.channel().isOpen()) {
            bytes.release();
            return;
        }
        byte first = bytes.getByte(bytes.readerIndex());
        if (tls != null && !isEncrypted && first == ServerTls.FIRST_BYTE) {
            isEncrypted = true;
            tls.accept(ctx.channel());
            ctx.pipeline().fireChannelRead(bytes); // Returns to this handler with the decrypted bytes.
        } else if (other != null && first == other.firstByte()) {
            pass(ctx, bytes, other.installer());
        } else if (onlyTls && !isEncrypted) {
            bytes.release();
            refuse(ctx);
        } else {
            pass(ctx, bytes, respInstaller);
        }
    }

    private void pass(ChannelHandlerContext ctx, ByteBuf bytes, Consumer<Channel> installer) {
        boolean installed = false;
        onDecided.run();
        try {
            installer.accept(ctx.channel());
            installed = true;
        } finally {
            if (!installed) {
                bytes.release();
                ctx.close();
            }
        }
        ctx.pipeline().remove(this);
        // This context still refers to the next handler, which is the first new one.
        ctx.fireChannelActive();
        ctx.fireChannelRead(bytes);
    }

    private void refuse(ChannelHandlerContext ctx) {
        onDecided.run();
        ctx.pipeline().remove(this);
        ctx.writeAndFlush(ByteBufUtil.writeAscii(ctx.alloc(), "-" + ONLY_TLS + "\r\n"))
                .addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (SocketIo.isConnectionFailure(cause)) {
            ServerConnection.LOG.debug(
                    "{}: connection broke before its first byte: {}", ctx.channel(), cause.toString());
        } else {
            ServerConnection.LOG.error("{}: closing after an internal error", ctx.channel(), cause);
        }
        ctx.close();
    }
}
