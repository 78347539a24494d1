package io.raftkv.admin;

import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpContent;

/**
 * A connection that receives server-sent events until the client or the server closes it.
 *
 * <p>Threads: any.
 */
public final class EventStream {
    private final Channel channel;
    private final Runnable onSent;

    /** @param onSent runs on the event loop after each event that the client has received */
    EventStream(Channel channel, Runnable onSent) {
        this.channel = channel;
        this.onSent = onSent;
    }

    /**
     * Sends an event. If the client has not received the previous events yet, this event is dropped: each event should contain the
     * complete state. A client that receives nothing for {@link AdminServer#MAX_IDLE_SECONDS} is disconnected, so send an event at
     * least every 30 s.
     *
     * @param data one or more lines
     */
    public void send(String data) {
        String event = "data: " + data.replace("\n", "\ndata: ") + "\n\n";
        channel.eventLoop().execute(() -> {
            if (channel.isWritable()) {
                channel.writeAndFlush(new DefaultHttpContent(ByteBufUtil.writeUtf8(channel.alloc(), event)))
                        .addListener(sent -> {
                            if (sent.isSuccess()) {
                                onSent.run();
                            }
                        });
            }
        });
    }

    public boolean isOpen() {
        return channel.isActive();
    }

    /** Disconnects the client. */
    public void close() {
        channel.close();
    }

    /** Runs a task on the thread of the server when the connection is closed, or now if it is closed already. */
    public void onClose(Runnable task) {
        channel.closeFuture().addListener(closed -> task.run());
    }
}
