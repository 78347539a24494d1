package io.raftkv.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProtocolSnifferTest {
    /** TLS does this if the client has left, and the last write of the handshake fails. */
    private static final class CloseThenDeliver extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ctx.close();
            ctx.fireChannelRead(message);
        }
    }

    @Test
    void aClosedChannelGetsNoProtocol() {
        List<Channel> installed = new ArrayList<>();
        ByteBuf first = Unpooled.buffer().writeByte('*');

        new EmbeddedChannel(new CloseThenDeliver(), new ProtocolSniffer(null, installed::add, () -> {}, null, false))
                .writeInbound(first);

        assertThat(installed).isEmpty();
        assertThat(first.refCnt()).isZero();
    }
}
