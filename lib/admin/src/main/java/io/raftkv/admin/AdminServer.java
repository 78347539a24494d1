package io.raftkv.admin;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.OpenFiles;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A small HTTP server for operators.
 *
 * <pre>{@code
 * Map<String, Page> pages = Map.of("/hello", (request, reply) -> reply.send(200, PageReply.TEXT, "hello\n"));
 * AdminServer server = AdminServer.start("127.0.0.1", 9100, pages);
 * ...
 * server.close();
 * }</pre>
 *
 * <p>Threads: any. All connections and pages share one thread.
 */
public final class AdminServer implements AutoCloseable {
    /** Seconds after which a connection is closed that has received neither a reply nor an event. */
    public static final int MAX_IDLE_SECONDS = 90; // Longer than the usual time between two requests of Prometheus.

    private static final int MAX_LINE_BYTES = 4096;
    private static final int MAX_HEADER_BYTES = 8192;

    private final EventLoopGroup loop;
    private final Channel listener;

    private AdminServer(EventLoopGroup loop, Channel listener) {
        this.loop = loop;
        this.listener = listener;
    }

    /**
     * Starts a server.
     *
     * @param port 0 for a free port
     * @param pages by path, such as {@code /metrics}
     * @throws BindException if the address is not available; the message names it
     */
    public static AdminServer start(String host, int port, Map<String, Page> pages) throws BindException {
        return start(host, port, pages, "use a browser");
    }

    /** @param advice names the right port for a client of the Redis protocol */
    public static AdminServer start(String host, int port, Map<String, Page> pages, String advice)
            throws BindException {
        EventLoopGroup loop = SocketIo.newLoops(1, new DefaultThreadFactory("raftkv-admin-loop", true));
        ConnectionLimit limit = new ConnectionLimit(OpenFiles.maxShortConnections(), MAX_IDLE_SECONDS);
        Map<String, Page> sorted = new TreeMap<>(pages);
        ServerBootstrap bootstrap = SocketIo.server(loop)
                .channel(SocketIo.serverChannel(loop))
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline()
                                .addLast(new WithoutResp(advice))
                                .addLast(new HttpServerCodec(new HttpDecoderConfig()
                                        .setMaxInitialLineLength(MAX_LINE_BYTES)
                                        .setMaxHeaderSize(MAX_HEADER_BYTES)))
                                .addLast(new HttpServerKeepAliveHandler())
                                .addLast(new WithoutBody())
                                .addLast(new HttpConnection(sorted, limit));
                    }
                });
        ChannelFuture bound = bootstrap.bind(host, port).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            throw SocketIo.bindFailure(host, port, bound.cause());
        }
        loop.scheduleWithFixedDelay(limit::closeIdle, 10, 10, TimeUnit.SECONDS);
        return new AdminServer(loop, bound.channel());
    }

    /** Returns the port on which the server listens. */
    public int port() {
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /** Closes the port and all connections. */
    @Override
    public void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** Closes connections that send a request with a body, because no page reads one. */
    private static final class WithoutBody extends HttpObjectAggregator {
        WithoutBody() {
            super(0, true);
        }

        @Override
        protected void handleOversizedMessage(ChannelHandlerContext ctx, HttpMessage oversized) {
            ctx.close();
        }
    }

    /** Refuses a client of the Redis protocol with an error that it can read. */
    private static final class WithoutResp extends ChannelInboundHandlerAdapter {
        private final String advice;

        WithoutResp(String advice) {
            this.advice = advice;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof ByteBuf bytes && bytes.isReadable() && bytes.getByte(bytes.readerIndex()) == '*') {
                bytes.release();
                String error = "-" + RespClient.WRONG_PORT + " this is the HTTP port for operators; " + advice + "\r\n";
                ctx.writeAndFlush(ByteBufUtil.writeUtf8(ctx.alloc(), error)).addListener(ChannelFutureListener.CLOSE);
            } else {
                ctx.fireChannelRead(message);
            }
            ctx.pipeline().remove(this);
        }
    }
}
