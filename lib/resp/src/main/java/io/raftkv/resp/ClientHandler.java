package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.WriteBufferWaterMark;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Claim;
import io.raftkv.net.SocketIo;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The only handler in the pipeline of a client's connection:
 *
 * <pre>
 * send, any thread -> `outbox` -> drain, once per loop iteration, while the socket is writable -> RespEncoder -> socket
 *                                   | in the order of writing
 *                                   v
 * futures <- the oldest of `awaiting` <- ValueDecoder <- channelRead <- socket
 * </pre>
 *
 * When the connection breaks, the commands in {@code outbox} were certainly not sent. The commands in {@code awaiting}
 * may have been.
 *
 * <p>Threads: the channel's loop; {@link #send}, {@link #close} and the getters any.
 */
final class ClientHandler extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ClientHandler.class);

    // Bytes in the socket's queue. Above the high mark, commands stay in the outbox, where they count as not sent.
    private static final int LOW_WATER_BYTES = 128 * 1024;
    private static final int HIGH_WATER_BYTES = 512 * 1024;

    /** Names the server in error messages. */
    private final String server;

    private final RespClient.Options options;
    private final ValueDecoder decoder;
    private final Queue<PendingCommand> outbox = new ConcurrentLinkedQueue<>();
    private final AtomicInteger inFlight = new AtomicInteger();
    /** Written by the loop only. */
    private final AtomicLong receivedReplies = new AtomicLong();

    private final AtomicBoolean drainScheduled = new AtomicBoolean();
    private final Deque<PendingCommand> awaiting = new ArrayDeque<>();
    private final Runnable drainTask = this::drainAsScheduled;
    private volatile @Nullable ChannelHandlerContext context;
    private volatile boolean open;
    private @Nullable RespEncoder encoder;
    private final InputAccumulator input = new InputAccumulator();
    /** Why the connection was closed, if this is known. */
    private volatile @Nullable String reason;

    private boolean established;
    /** Null until a command has named an account. */
    private @Nullable ReplyRoom room;

    ClientHandler(String server, RespClient.Options options) {
        this.server = server;
        this.options = options;
        this.decoder = new ValueDecoder(options.limits());
    }

    /** A command, and the future of its reply. */
    private static final class PendingCommand extends CompletableFuture<RespValue> {
        private final byte[][] args;
        private final @Nullable Account account;

        PendingCommand(byte[][] args, @Nullable Account account) {
            this.account = account;
            this.args = args;
        }
    }

    /** The connection is ready: from now on {@code onClose} reports its end. */
    void established() {
        established = true;
    }

    boolean isOpen() {
        return open;
    }

    long receivedReplies() {
        return receivedReplies.get();
    }

    int inFlight() {
        return inFlight.get();
    }

    void close() {
        context().close();
    }

    // ---- sending

    CompletableFuture<RespValue> send(byte[][] args, @Nullable Account account) {
        if (args.length == 0) {
            throw new IllegalArgumentException("a command needs a name");
        }
        if (inFlight.incrementAndGet() > options.maxInFlight()) {
            inFlight.decrementAndGet();
            return CompletableFuture.failedFuture(new RespClient.TooManyInFlight(options.maxInFlight()));
        }
        PendingCommand command = new PendingCommand(args, account);
        outbox.add(command);
        if (drainScheduled.compareAndSet(false, true)) {
            try {
                context().executor().execute(drainTask);
            } catch (RejectedExecutionException e) {
                drainScheduled.set(false); // The event loop has ended, so the connection is closed too.
                failOutbox();
            }
        }
        return command;
    }

    private void drainAsScheduled() {
        // Reset before the outbox is drained, so that a command that arrives too late for this drain schedules
        // another one.
        drainScheduled.set(false);
        if (open) {
            drain();
        } else {
            failOutbox();
        }
    }

    private void drain() {
        ChannelHandlerContext ctx = context();
        RespEncoder requests = Objects.requireNonNull(encoder);
        PendingCommand command;
        while (ctx.channel().isWritable() && (command = outbox.poll()) != null) {
            if (command.isDone()) {
                // The caller completed the future before the command was written, for example by a time-out.
                inFlight.decrementAndGet();
            } else {
                if (room == null && command.account != null) {
                    room = new ReplyRoom(
                            command.account, () -> !awaiting.isEmpty() && awaiting.getFirst().account != null);
                    decoder.reserveIn(room);
                }
                awaiting.add(command);
                requests.request(command.args);
            }
        }
        requests.drain();
        ctx.flush();
    }

    // ---- life of the channel

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
        encoder = new RespEncoder(ctx.alloc(), bytes -> ctx.write(bytes, ctx.voidPromise()));
        ctx.channel().config().setWriteBufferWaterMark(new WriteBufferWaterMark(LOW_WATER_BYTES, HIGH_WATER_BYTES));
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        open = true;
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (open && ctx.channel().isWritable()) {
            drain();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        open = false;
        input.release();
        releaseRoom();
        if (encoder != null) {
            encoder.release();
        }
        String why = end();
        for (PendingCommand command; (command = awaiting.poll()) != null; ) {
            fail(command, new ConnectionLost(why + "; the command may have been carried out", true));
        }
        failOutbox();
        if (established) {
            options.onClose().run();
        }
    }

    /** Says how the connection has ended. */
    private String end() {
        return "the connection to " + server + " " + (reason == null ? "was closed" : "broke: " + reason);
    }

    private void failOutbox() {
        String why = end();
        for (PendingCommand command; (command = outbox.poll()) != null; ) {
            fail(command, new ConnectionLost(why + "; the command was not sent", false));
        }
    }

    private void fail(PendingCommand command, ConnectionLost lost) {
        inFlight.decrementAndGet();
        command.completeExceptionally(lost);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!SocketIo.isConnectionFailure(cause)) {
            LOG.error("closing the connection to {} after an internal error", server, cause);
        }
        closeBecause(ctx, SocketIo.reason(cause));
    }

    private void closeBecause(ChannelHandlerContext ctx, String why) {
        if (reason == null) {
            reason = why;
        }
        ctx.close();
    }

    // ---- receiving

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = input.add((ByteBuf) message, ctx.alloc());
        if (!decoder.waitsForRoom()) {
            decode(ctx, in);
        }
    }

    private void decode(ChannelHandlerContext ctx, ByteBuf in) {
        boolean understood = false;
        try {
            for (RespValue value; (value = decoder.next(in)) != null; ) {
                deliver(ctx, value);
                releaseRoom();
            }
            understood = true;
        } catch (ProtocolError e) {
            closeBecause(ctx, "the server sent invalid RESP: " + e.getMessage());
        } finally {
            if (understood) {
                input.trim(ctx.alloc());
            } else {
                input.release();
            }
        }
        if (decoder.waitsForRoom()) {
            ctx.channel().config().setAutoRead(false);
            ctx.executor().schedule(() -> decodeAgain(ctx), Claim.POLL_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    private void decodeAgain(ChannelHandlerContext ctx) {
        ByteBuf in = input.buffer();
        try {
            if (in != null) {
                decode(ctx, in);
                ctx.channel().config().setAutoRead(!decoder.waitsForRoom());
            }
        } catch (RuntimeException e) {
            exceptionCaught(ctx, e);
        }
    }

    private void releaseRoom() {
        if (room != null) {
            room.release();
        }
    }

    private void deliver(ChannelHandlerContext ctx, RespValue value) {
        if (value instanceof RespValue.Push push) {
            options.onPush().accept(push);
            return;
        }
        PendingCommand command = awaiting.poll();
        if (command != null) {
            inFlight.decrementAndGet();
            receivedReplies.lazySet(receivedReplies.get() + 1);
            command.complete(value);
        } else {
            // A server that refuses a connection sends an error before it receives a command.
            closeBecause(ctx, value.isError() ? value.errorMessage() : "the server sent a reply without a command");
        }
    }

    private ChannelHandlerContext context() {
        return Objects.requireNonNull(context, "not connected");
    }
}
