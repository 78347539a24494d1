package io.raftkv.admin;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.raftkv.net.SocketIo;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the requests of one connection to the pages. A request waits until the previous one has its reply.
 *
 * <p>Threads: the event loop of the connection.
 */
final class HttpConnection extends SimpleChannelInboundHandler<FullHttpRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);
    private static final String EVENTS = "text/event-stream";
    private static final String ONLY_GET = "only GET and HEAD are allowed\n";
    private static final String CHANGE_HEADER = "x-raftkv";
    private static final int MAX_WAITING = 8;

    private final Map<String, Page> pages;
    private final ConnectionLimit limit;
    /** Further requests, while {@code isBusy}. */
    private final Deque<Runnable> waiting = new ArrayDeque<>();

    private boolean isBusy;

    HttpConnection(Map<String, Page> pages, ConnectionLimit limit) {
        this.pages = pages;
        this.limit = limit;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        limit.opened(ctx.channel());
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
        HttpMethod method = request.method();
        boolean isPost = method.equals(HttpMethod.POST);
        String uri = request.uri();
        Sender sender = Sender.of(ctx.channel().remoteAddress(), request.headers());
        OneReply reply = new OneReply(ctx.channel(), method.equals(HttpMethod.HEAD));
        Runnable work;
        if (request.decoderResult().isFailure()) {
            work = () -> reply.send(400, PageReply.TEXT, "not a valid HTTP request\n");
        } else if (!isPost && !method.equals(HttpMethod.GET) && !method.equals(HttpMethod.HEAD)) {
            work = () -> reply.send(405, PageReply.TEXT, ONLY_GET);
        } else if (isPost && !request.headers().contains(CHANGE_HEADER)) {
            work = () -> reply.send(403, PageReply.TEXT, "a change needs the header " + CHANGE_HEADER + "\n");
        } else {
            work = () -> get(uri, isPost, sender, reply);
        }
        if (!isBusy) {
            isBusy = true;
            work.run();
        } else if (waiting.size() < MAX_WAITING) {
            waiting.add(work);
        } else {
            ctx.close();
        }
    }

    private void replied(Channel channel) {
        limit.used(channel);
        Runnable next = waiting.poll();
        if (next != null) {
            next.run();
        } else {
            isBusy = false;
        }
    }

    private void get(String uri, boolean isPost, Sender sender, PageReply reply) {
        PageRequest request;
        try {
            QueryStringDecoder decoder = new QueryStringDecoder(uri);
            request = new PageRequest(decoder.path(), decoder.parameters(), isPost, sender);
        } catch (IllegalArgumentException e) {
            reply.send(400, PageReply.TEXT, "not a valid address: " + e.getMessage() + "\n");
            return;
        }
        Page page = pages.get(request.path());
        if (page == null) {
            reply.send(
                    404,
                    PageReply.TEXT,
                    "there is no such page; there are: " + String.join(" ", pages.keySet()) + "\n");
            return;
        }
        if (isPost && !page.acceptsPost()) {
            reply.send(405, PageReply.TEXT, ONLY_GET);
            return;
        }
        try {
            page.get(request, reply);
        } catch (RuntimeException e) {
            LOG.error("the page {} failed; its client receives an error", request.path(), e);
            reply.send(500, PageReply.TEXT, "the page failed; the log of this process contains the reason\n");
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!SocketIo.isConnectionFailure(cause)) {
            LOG.warn("closed a connection to the admin port after an error", cause);
        }
        ctx.close();
    }

    private final class OneReply implements PageReply {
        private final Channel channel;
        private final boolean isHead;
        private final AtomicBoolean sent = new AtomicBoolean();

        OneReply(Channel channel, boolean isHead) {
            this.channel = channel;
            this.isHead = isHead;
        }

        @Override
        public void send(int status, String type, byte[] body) {
            if (!sent.compareAndSet(false, true)) {
                return;
            }
            DefaultFullHttpResponse response = new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), Unpooled.wrappedBuffer(body));
            addHeaders(response.headers(), type);
            response.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, body.length);
            if (status == 401) { // A browser then asks for a name and a password.
                response.headers().set(HttpHeaderNames.WWW_AUTHENTICATE, "Basic realm=\"RaftKV\"");
            }
            HttpUtil.setKeepAlive(response, status != 400); // The decoder drops all input after an invalid request.
            channel.writeAndFlush(response).addListener(written -> replied(channel));
        }

        @Override
        public EventStream stream() {
            EventStream stream = new EventStream(channel, () -> limit.used(channel));
            if (isHead) {
                send(200, EVENTS, "");
            } else if (sent.compareAndSet(false, true)) {
                DefaultHttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
                addHeaders(response.headers(), EVENTS);
                HttpUtil.setTransferEncodingChunked(response, true);
                channel.writeAndFlush(response); // The connection stays busy, as this reply has no end.
            }
            return stream;
        }

        /** Lets a browser load nothing from other hosts, and no other site show this one. */
        private void addHeaders(HttpHeaders headers, String type) {
            headers.set(HttpHeaderNames.CONTENT_TYPE, type)
                    .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
                    .set("x-content-type-options", "nosniff")
                    .set(HttpHeaderNames.CONTENT_SECURITY_POLICY, "default-src 'self'; frame-ancestors 'none'");
        }
    }
}
