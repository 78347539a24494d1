package io.raftkv.net.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.CoalescingBufferQueue;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Passes output to the handler of TLS one record at a time, when the socket has accepted the previous one. Netty would encrypt all of it at
 * once, so each client that does not read would keep its own copy of a message that all share. Output that waits here counts as pending in
 * the channel.
 *
 * <p>Threads: the channel's loop.
 */
final class PacedEncryption extends ChannelOutboundHandlerAdapter {
    private static final int RECORD_BYTES = 16 * 1024;
    private static final int COPY_BYTES = 32 * 1024;

    private final CoalescingBufferQueue waiting;
    /** Where the unfinished writes with a promise begin in the output. */
    private final Queue<Long> starts = new ArrayDeque<>(0);

    private long writtenBytes;
    /** Whether a record is on its way to the socket. Its listeners may write and flush. */
    private boolean isSending;

    PacedEncryption(Channel channel) {
        waiting = new CoalescingBufferQueue(channel, 4, true);
    }

    /** See {@link ServerTls#encryptedOfUnfinished}. */
    long encryptedOfUnfinished() {
        Long start = starts.peek();
        return start == null ? 0 : Math.max(0, writtenBytes - waiting.readableBytes() - start);
    }

    /** Copies output out of the heap at once, as a socket does. */
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        ByteBuf bytes = (ByteBuf) message;
        if (!promise.isVoid()) {
            starts.add(writtenBytes);
            promise.addListener(ended -> starts.remove());
        }
        writtenBytes += bytes.readableBytes();
        if (bytes.isDirect() || !bytes.isReadable()) {
            waiting.add(bytes, promise);
            return;
        }
        try {
            while (bytes.isReadable()) {
                int length = Math.min(bytes.readableBytes(), COPY_BYTES);
                ByteBuf copy = context.alloc().directBuffer(length).writeBytes(bytes, length);
                waiting.add(copy, bytes.isReadable() ? context.voidPromise() : promise);
            }
        } finally {
            bytes.release();
        }
    }

    @Override
    public void flush(ChannelHandlerContext context) {
        while (!isSending && !waiting.isEmpty()) {
            isSending = true;
            ChannelPromise sent = context.newPromise();
            context.writeAndFlush(waiting.remove(RECORD_BYTES, sent), sent);
            if (sent.isDone()) {
                recordEnds(context, sent);
            } else {
                sent.addListener(later -> {
                    recordEnds(context, sent);
                    flush(context);
                });
            }
        }
    }

    private void recordEnds(ChannelHandlerContext context, ChannelFuture sent) {
        isSending = false;
        if (!sent.isSuccess()) {
            waiting.releaseAndFailAll(context, sent.cause());
            if (context.channel().isActive()) {
                context.fireExceptionCaught(sent.cause()); // Most writes have no listener.
            }
        }
    }

    /** Drops what the socket does not accept at once, as without TLS. The client then gets no notice of an orderly end. */
    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        flush(context);
        (waiting.isEmpty() ? context : context.pipeline().firstContext()).close(promise);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (!waiting.isEmpty()) {
            waiting.releaseAndFailAll(context, new ClosedChannelException());
        }
    }
}
