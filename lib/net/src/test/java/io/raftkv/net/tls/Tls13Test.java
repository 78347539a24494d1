package io.raftkv.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class Tls13Test {
    private final EmbeddedChannel channel = new EmbeddedChannel();

    private SslHandler addServerSide() throws Exception {
        IssuedCertificate own = CertificateBuilder.named("server").selfSigned();
        SslContext context = Tls13.build(SslContextBuilder.forServer(own.key(), own.certificate()));
        SslHandler handler = Tls13.newHandler(context, channel.alloc(), null, 0, 60_000);
        channel.pipeline().addLast(handler);
        return handler;
    }

    @Test
    void anUnfinishedRecordDoesNotKeepItsReadBuffer() throws Exception {
        addServerSide();
        ByteBuf read = Unpooled.buffer(64 << 10)
                .writeByte(ServerTls.FIRST_BYTE)
                .writeShort(0x0303)
                .writeShort(1_000)
                .writeZero(100);

        channel.writeInbound(read);

        assertThat(read.refCnt()).isZero();
        assertThat(channel.isOpen()).isTrue();
        channel.pipeline().removeFirst(); // Passes on what it has kept.
        ByteBuf kept = channel.readInbound();
        assertThat(kept.readableBytes()).isEqualTo(105);
        kept.release();
        channel.finishAndReleaseAll();
    }

    /** A stranger sends a wrong certificate, and closes the connection while the server checks it. */
    @Test
    void aFailureAfterTheEndOfAConnectionIsDropped() throws Exception {
        SslHandler handler = addServerSide();
        ChannelHandlerContext place = channel.pipeline().context(handler);
        channel.close();
        assertThat(place.isRemoved()).isTrue();
        handler.exceptionCaught(place, new SSLHandshakeException("wrong certificate"));
        channel.checkException(); // Throws what no handler has handled.
    }
}
