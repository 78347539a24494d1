package io.raftkv.kvserver.plain;

import io.netty.channel.EventLoop;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Stands for the client in work that a server does by itself. Such work passes its result to a receiver, so nothing is ever sent here.
 *
 * <p>Threads: any; no state.
 */
public final class OwnReply implements Reply {
    private final RespConnection connection;

    public OwnReply(EventLoop loop) {
        this.connection = new NoConnection(loop);
    }

    @Override
    public RespConnection connection() {
        return connection;
    }

    private static UnsupportedOperationException noClient() {
        return new UnsupportedOperationException("the work of the server has no client");
    }

    @Override
    public void send(RespValue value) {
        throw noClient();
    }

    @Override
    public void ok() {
        throw noClient();
    }

    @Override
    public void simple(String text) {
        throw noClient();
    }

    @Override
    public void error(String messageWithCode) {
        throw noClient();
    }

    @Override
    public void integer(long value) {
        throw noClient();
    }

    @Override
    public void bulk(byte @Nullable [] bytes) {
        throw noClient();
    }

    @Override
    public void nil() {
        throw noClient();
    }

    @Override
    public void none() {
        throw noClient();
    }

    /** Has a loop, and no input to pause. */
    private record NoConnection(EventLoop eventLoop) implements RespConnection {
        @Override
        public long id() {
            return 0;
        }

        @Override
        public int protocol() {
            return 3;
        }

        @Override
        public @Nullable String name() {
            return null;
        }

        @Override
        @SuppressWarnings({"TypeParameterUnusedInFormals", "NullAway"}) // As the interface, which allows null.
        public <T extends @Nullable Object> T attachment() {
            return null;
        }

        @Override
        public SocketAddress remoteAddress() {
            return InetSocketAddress.createUnresolved("self", 0);
        }

        @Override
        public int pendingReplies() {
            return 0;
        }

        @Override
        public void pauseInput() {}

        @Override
        public void resumeInput() {}

        @Override
        public void setProtocol(int protocol) {
            throw noClient();
        }

        @Override
        public void setName(String name) {
            throw noClient();
        }

        @Override
        public void attach(@Nullable Object attachment) {
            throw noClient();
        }

        @Override
        public void push(RespValue.Push push) {
            throw noClient();
        }

        @Override
        public void message(RespValue.Push message) {
            throw noClient();
        }

        @Override
        public void messageBehindReplies(RespValue.Push message) {
            throw noClient();
        }

        @Override
        public void closeAfterReplies() {
            throw noClient();
        }

        @Override
        public void close() {
            throw noClient();
        }
    }
}
