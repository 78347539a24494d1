package io.raftkv.resp;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients give up on a server that refuses them, and must keep trying one that is busy. */
@Tag("full")
class SlowHandshakeTest {
    @Test
    void aHandshakeThatTimesOutIsNoRefusal() throws IOException {
        RespClient.Options options = RespClient.Options.DEFAULT.withTls(ClientTls.open(null, null, null));
        EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(
                            () -> Patience.get(RespClient.connect(loops, "127.0.0.1", silent.getLocalPort(), options)))
                    .cause()
                    .hasMessageContaining("in time")
                    .matches(failure -> !RespClient.isUnreachable(failure));
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }
}
