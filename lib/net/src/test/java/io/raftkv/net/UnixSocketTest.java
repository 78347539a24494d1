package io.raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class UnixSocketTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @EnumSource(IoType.class)
    void replacesOnlyAStaleSocketAndLeavesNoFile(IoType type) throws Exception {
        Path path = folder.resolve("redis.sock");
        UnixDomainSocketAddress address = UnixDomainSocketAddress.of(path);
        ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address).close();
        UnixSocket socket = new UnixSocket(
                path,
                0720,
                Files.readAttributes(folder, PosixFileAttributes.class).group());
        EventLoopGroup loops = new ReportingLoops(1, Thread::new, type.newFactory());
        CompletableFuture<Channel> accepted = new CompletableFuture<>();
        try {
            socket.listen(
                    SocketIo.server(loops).childHandler(new ChannelInitializer<Channel>() {
                        @Override
                        protected void initChannel(Channel channel) {
                            accepted.complete(channel);
                        }
                    }),
                    loops);
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                    .isEqualTo("rwx-w----");
            assertThatThrownBy(socket::requireFree).hasMessageContaining("another program listens");
            assertThat(UnixSocket.addressOf(accepted.get(1, TimeUnit.MINUTES))).isEqualTo(address);
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.MINUTES).sync();
        }
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void aWrongPathGetsItsReason() throws IOException {
        Files.createFile(folder.resolve("dump.rdb"));
        Map.of("dump.rdb", "is no socket", "none/a.sock", "create that folder", "x".repeat(110), "too long")
                .forEach(
                        (name, reason) -> assertThatThrownBy(new UnixSocket(folder.resolve(name), 0, null)::requireFree)
                                .hasMessageContaining(reason));
    }
}
