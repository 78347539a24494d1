package io.raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AcceptBatchesTest {
    @Test
    void oneIterationAcceptsSeveralConnections() throws Exception {
        EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test"));
        List<Socket> clients = new ArrayList<>();
        try {
            Channel listener = SocketIo.server(loops)
                    .channel(SocketIo.serverChannel(loops))
                    .option(ChannelOption.AUTO_READ, false)
                    .childHandler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel accepted) {
                            accepted.close();
                        }
                    })
                    .bind(InetAddress.getLoopbackAddress(), 0)
                    .sync()
                    .channel();
            CompletableFuture<Integer> firstBatch = new CompletableFuture<>();
            listener.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
                private int accepted;

                @Override
                public void channelRead(ChannelHandlerContext context, Object connection) {
                    accepted++;
                    context.fireChannelRead(connection);
                }

                @Override
                public void channelReadComplete(ChannelHandlerContext context) {
                    firstBatch.complete(accepted);
                }
            });
            InetSocketAddress address = (InetSocketAddress) listener.localAddress();
            while (clients.size() <= AcceptBatches.SIZE) {
                clients.add(new Socket(address.getAddress(), address.getPort()));
            }
            listener.config().setAutoRead(true);

            assertThat(firstBatch.get(1, TimeUnit.MINUTES)).isEqualTo(AcceptBatches.SIZE);
        } finally {
            for (Socket client : clients) {
                client.close();
            }
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }
}
