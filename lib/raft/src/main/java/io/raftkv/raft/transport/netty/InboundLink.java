package io.raftkv.raft.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.RefusedConnections;
import io.raftkv.raft.transport.FrameCodec;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.netty.Handshake.Reply;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Receives the handshake and the frames on a link that a peer has opened. Threads: the channel's loop. */
final class InboundLink extends ByteToMessageDecoder {
    private static final Logger LOG = LoggerFactory.getLogger(InboundLink.class);

    private final NettyTransport transport;
    private long peer;
    private Lane lane = Lane.CONTROL;

    /** The frame that is being received, or null. Each piece of it is copied once. */
    private byte @Nullable [] frame;
    /** The bytes of the present frame that have not arrived. They are skipped if there was no memory for the frame. */
    private int missing;
    /** Whether a timer watches the frames, and whether bytes have arrived since its last look. */
    private boolean isWatched;

    private boolean hasProgress;

    InboundLink(NettyTransport transport) {
        this.transport = transport;
        setCumulator(MERGE_CUMULATOR);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (peer == 0 && !readHandshake(context, in)) {
            return;
        }
        while (missing > 0 || beginFrame(context, in)) {
            byte[] present = frame;
            int count = Math.min(missing, in.readableBytes());
            if (present == null) {
                in.skipBytes(count);
            } else {
                in.readBytes(present, present.length - missing, count);
            }
            missing -= count;
            hasProgress = true;
            if (missing > 0) {
                watch(context);
                return;
            } else if (present != null) {
                releaseFrame();
                transport.received(peer, ByteBuffer.wrap(present));
            }
        }
    }

    /** Reads the length of the next frame. Returns false if it is missing or wrong. */
    private boolean beginFrame(ChannelHandlerContext context, ByteBuf in) {
        if (in.readableBytes() < Integer.BYTES) {
            return false;
        }
        int length = in.readInt();
        if (length < 0 || length > FrameCodec.MAX_BYTES) {
            LOG.error(
                    "{} sent a frame of {} bytes, the limit is {}; closing its link",
                    transport.nameOf(peer),
                    length,
                    FrameCodec.MAX_BYTES);
            in.skipBytes(in.readableBytes());
            context.close();
            return false;
        }
        missing = length;
        frame = transport.reserve(length) ? new byte[length] : null;
        return true;
    }

    /** A peer whose machine stops within a frame would keep its memory for ever. */
    private void watch(ChannelHandlerContext context) {
        if (!isWatched) {
            isWatched = true;
            context.executor()
                    .schedule(() -> closeIfStalled(context), OutboundLink.STALLED_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    private void closeIfStalled(ChannelHandlerContext context) {
        isWatched = false;
        if (frame != null && hasProgress) {
            hasProgress = false;
            watch(context);
        } else if (frame != null) {
            LOG.warn("{} has stopped within a frame; closing its link", transport.nameOf(peer));
            context.close();
        }
    }

    private void releaseFrame() {
        if (frame != null) {
            transport.release(frame.length);
            frame = null;
        }
    }

    private boolean readHandshake(ChannelHandlerContext context, ByteBuf in) {
        if (transport.isStranger(context.channel())) {
            RefusedConnections.log(
                    context.channel().remoteAddress(), "it sends messages between servers without the peer key");
            reply(context, in, Reply.NO_PEER_KEY);
            return false;
        }
        if (Handshake.isOfOtherVersion(in)) {
            refuse(context, in, Reply.OTHER_VERSION, "a server of another version");
            return false;
        }
        if (!Handshake.isComplete(in)) {
            return false;
        }
        Handshake hello = Handshake.read(in);
        if (!hello.clusterId().equals(transport.clusterId())) {
            refuse(context, in, Reply.OTHER_CLUSTER, "server " + Long.toHexString(hello.from()));
            return false;
        }
        if (hello.to() != transport.serverId() || hello.from() == 0) {
            refuse(context, in, Reply.OTHER_SERVER, "server " + Long.toHexString(hello.from()));
            return false;
        }
        peer = hello.from();
        lane = hello.lane();
        context.writeAndFlush(context.alloc().buffer(1).writeByte(Reply.WELCOME.ordinal()));
        transport.accepted(peer, lane, context.channel());
        return true;
    }

    private static void refuse(ChannelHandlerContext context, ByteBuf in, Reply reply, String who) {
        LOG.warn(
                "refused the link of {} from {} with the reply '{}'",
                who,
                context.channel().remoteAddress(),
                reply.text);
        reply(context, in, reply);
    }

    private static void reply(ChannelHandlerContext context, ByteBuf in, Reply reply) {
        in.skipBytes(in.readableBytes());
        context.writeAndFlush(context.alloc().buffer(1).writeByte(reply.ordinal()))
                .addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) throws Exception {
        super.channelInactive(context);
        releaseFrame();
        if (peer != 0) {
            transport.lost(peer, lane, context.channel());
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (SocketIo.isConnectionFailure(cause)) {
            LOG.debug("the link from {} broke: {}", transport.nameOf(peer), cause.toString());
        } else {
            LOG.warn("closing the link from {} after an internal error", transport.nameOf(peer), cause);
        }
        context.close();
    }
}
