package io.raftkv.transfer.share;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.LineBasedFrameDecoder;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.resp.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A connection that has sent MONITOR. A {@link RespClient} only logs in, because it accepts no line without a command.
 *
 * <p>Threads: one calls; lines arrive on an event loop.
 */
final class ServerMonitor extends SimpleChannelInboundHandler<ByteBuf> implements AutoCloseable {
    /** A server shows 128 arguments of 4 KiB, and a byte by up to four characters. */
    private static final int MAX_LINE_BYTES = 4 << 20;

    private static final int MAX_WAITING_BYTES = 16 << 20;
    private static final int REPLY_SECONDS = 10;

    private final Channel channel;
    private List<String> lines = new ArrayList<>();
    private int waitingBytes;
    private long dropped;
    private CompletableFuture<List<String>> reply = new CompletableFuture<>();

    private ServerMonitor(Channel channel) {
        this.channel = channel;
    }

    /** Connects, and logs in. Completes when the server shows its commands. */
    static CompletableFuture<ServerMonitor> open(EventLoopGroup loops, HostPort server, RespClient.Options options) {
        CompletableFuture<Channel> connected = new CompletableFuture<>();
        SocketIo.client(loops)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, options.connectTimeoutMs())
                .handler(new ChannelInboundHandlerAdapter())
                .connect(server.host(), server.port())
                .addListener((ChannelFutureListener) done -> {
                    if (done.isSuccess()) {
                        connected.complete(done.channel());
                    } else {
                        connected.completeExceptionally(new IOException(SocketIo.reason(done.cause())));
                    }
                });
        return connected.thenCompose(channel -> logIn(channel, server, options)
                .thenComposeAsync(client -> new ServerMonitor(channel).start(), channel.eventLoop())
                .whenComplete((monitor, failure) -> {
                    if (failure != null) {
                        channel.close();
                    }
                }));
    }

    private static CompletableFuture<RespClient> logIn(Channel channel, HostPort server, RespClient.Options options) {
        ClientTls tls = options.tls();
        CompletableFuture<Void> secured = tls == null
                ? CompletableFuture.completedFuture(null)
                : tls.start(channel, server.host(), server.port(), options.connectTimeoutMs());
        return secured.thenComposeAsync(
                none -> RespClient.over(channel, server.toString(), options), channel.eventLoop());
    }

    private CompletableFuture<ServerMonitor> start() {
        channel.pipeline().removeLast();
        channel.pipeline().addLast(new LineBasedFrameDecoder(MAX_LINE_BYTES), this);
        return send("MONITOR").thenApply(none -> this);
    }

    /** Returns the lines since the last call. They contain each command that the server has shown before this call. */
    CompletableFuture<List<String>> lines() {
        return send("PING");
    }

    private synchronized CompletableFuture<List<String>> send(String command) {
        CompletableFuture<List<String>> next = new CompletableFuture<>();
        reply = next;
        String request = "*1\r\n$" + command.length() + "\r\n" + command + "\r\n";
        channel.writeAndFlush(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII))
                .addListener(written -> {
                    if (!written.isSuccess()) {
                        next.completeExceptionally(closed());
                    }
                });
        return next.orTimeout(REPLY_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns how many lines came while too many were waiting. */
    synchronized long dropped() {
        return dropped;
    }

    @Override
    protected synchronized void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
        String line = bytes.toString(StandardCharsets.US_ASCII);
        if (line.equals("+OK") || line.equals("+PONG")) {
            List<String> received = lines;
            lines = new ArrayList<>();
            waitingBytes = 0;
            reply.complete(received);
        } else if (line.startsWith("-")) {
            reply.completeExceptionally(new IOException(line.substring(1)));
        } else if (waitingBytes < MAX_WAITING_BYTES) {
            waitingBytes += line.length();
            lines.add(line.substring(1));
        } else {
            dropped++;
        }
    }

    @Override
    public synchronized void channelInactive(ChannelHandlerContext context) {
        reply.completeExceptionally(closed());
    }

    private static IOException closed() {
        return new IOException("the connection was closed");
    }

    @Override
    public synchronized void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        reply.completeExceptionally(new IOException(SocketIo.reason(cause), cause));
        context.close();
    }

    @Override
    public void close() {
        channel.close();
    }
}
