package io.raftkv.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class Tls13Test {
    /** A stranger sends a wrong certificate, and closes the connection while the server checks it. */
    @Test
    void aFailureAfterTheEndOfAConnectionIsDropped() throws Exception {
        IssuedCertificate own = CertificateBuilder.named("server").selfSigned();
        SslContext context = Tls13.build(SslContextBuilder.forServer(own.key(), own.certificate()));
        EmbeddedChannel channel = new EmbeddedChannel();
        SslHandler handler = Tls13.newHandler(context, channel.alloc(), null, 0, 1_000);
        channel.pipeline().addLast(handler);
        ChannelHandlerContext place = channel.pipeline().context(handler);
        channel.close();
        assertThat(place.isRemoved()).isTrue();
        handler.exceptionCaught(place, new SSLHandshakeException("wrong certificate"));
        channel.checkException(); // Throws what no handler has handled.
    }
}
