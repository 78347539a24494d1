package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.raftkv.net.SocketIo;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * The only handler in the pipeline of a server's connection:
 *
 * <pre>
 * socket -> channelRead -> RequestDecoder -> RespHandler.command(.., Reply) --+
 *             ^ pauses while BackPressure requires it, or while the client    | now or later
 *               reads too slowly; further input waits in the InputBacklog     v
 * socket <- one flush per loop iteration <- RespEncoder <---------------- ReplyQueue
 * </pre>
 *
 * Allocates only the arguments and a {@link PendingReply} per command. Owns each buffer that it receives.
 *
 * <p>A paused connection reads no input, so that TCP slows the client down. But many clients send a whole pipeline before they read the
 * first reply. So a paused connection does read while its client leaves output unread. Otherwise each side would wait for the other.
 *
 * <p>Threads: the channel's loop.
 */
final class RequestHandler extends ChannelInboundHandlerAdapter {
    /** Further input that a paused connection always reads to notice its end, see {@link RespConnection#watchEnd}. */
    private static final int LEAST_WATCHED_BYTES = 16 * 1024;

    private final ServerConnection connection;
    private final RespHandler handler;
    private final RequestDecoder decoder;
    private final Channel channel;
    private final Runnable onClosed;
    private final InputAccumulator input = new InputAccumulator();
    /** The input behind {@link #input}. Empty unless the connection is paused. */
    private final InputBacklog backlog = new InputBacklog();

    private final ReadBuffers readBuffers;
    /** The memory of {@link #input} that is counted there. */
    private int countedBytes;

    private boolean connected;
    private boolean paused;
    private boolean resumeScheduled;
    /** The client closed its output while the connection was paused. */
    private boolean inputEnded;

    /** @param onClosed called once, after all other calls */
    RequestHandler(
            ServerConnection connection, RespHandler handler, RespLimits limits, Channel channel, Runnable onClosed) {
        this.connection = connection;
        this.handler = handler;
        this.decoder = new RequestDecoder(
                limits, connection.memory()::admit, connection.memory()::admitToHeap, connection::isStranger);
        this.channel = channel;
        this.onClosed = onClosed;
        this.readBuffers = connection.memory().budget().direct.readBuffers;
        connection.onProgress(this::progressed);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        if (channel.isActive()) {
            connect();
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        connect();
    }

    private void connect() {
        if (!connected) {
            connected = true;
            handler.connected(connection);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        Runnable afterRest = () -> {
            try {
                disconnect();
            } finally {
                onClosed.run();
            }
        };
        if (wantsToFinish() && connection.rest().begin(undecodedBytes(), afterRest)) {
            endInput();
            connection.drained();
        } else {
            disconnect();
        }
    }

    /** The first command that is due has begun, and needs no connection. */
    private boolean wantsToFinish() {
        boolean hasInput = paused && connection.takesCommands() && undecodedBytes() > 0;
        return (hasInput || connection.pendingReplies() > 1) && handler.finishesPipeline(connection);
    }

    private void disconnect() {
        connection.ended();
        dropInput();
        backlog.release();
        if (connected) {
            handler.disconnected(connection);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        if (!connection.rest().hasBegun()) {
            onClosed.run(); // Called here, because a channel that never became active does not become inactive either.
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (SocketIo.isConnectionFailure(cause)) {
            ServerConnection.LOG.debug("{}: broken: {}", connection, cause.toString());
            channel.close();
        } else {
            fail(cause);
        }
    }

    private void fail(Throwable cause) {
        ServerConnection.LOG.error("{}: closing after an internal error", connection, cause);
        connection.close();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            endInput();
        }
    }

    private void endInput() {
        if (!paused || !connection.takesCommands()) {
            connection.inputEnded();
        } else if (!inputEnded) {
            inputEnded = true; // The rest of the input must still be executed.
            handler.inputEnded(connection);
            endIfRequestIsCutOff();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        connection.drained();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf piece = (ByteBuf) message;
        if (!connection.takesCommands()) {
            piece.release();
            return;
        }
        if (paused) {
            keep(piece);
            return;
        }
        if (connection.pendingReplies() == 0) {
            connection.rest().newPipeline();
        }
        connection.holdFlush();
        connection.memory().inputArrived(piece.readableBytes());
        connection.inputArrived(piece.readableBytes());
        input.add(piece, channel.alloc());
        process();
    }

    private void keep(ByteBuf piece) {
        try {
            if (!connection.memory().keepInput(piece.readableBytes())) {
                connection.refuseInput(undecodedBytes());
                return;
            }
            connection.inputArrived(piece.readableBytes());
            backlog.add(piece, channel.alloc());
        } finally {
            piece.release();
        }
        pause();
        progressed();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        connection.flush();
    }

    /** Executes the commands in the input, until it ends or the connection must pause. */
    private void process() {
        ByteBuf in = input.buffer();
        try {
            while (in != null && connection.takesCommands()) {
                if (connection.mustPause()) {
                    pause();
                    return;
                }
                byte[][] args = decoder.next(in);
                if (args == null && decoder.isWaiting()) {
                    pause();
                    endIfRequestIsCutOff();
                    return;
                } else if (args == null) {
                    if (decoder.isSkipping()) {
                        connection.memory().dropRequest();
                    }
                    break;
                }
                if (args.length == 0) {
                    refuse(args == RequestDecoder.TOO_LARGE);
                } else {
                    connection.setFurtherInput(in.isReadable());
                    dispatch(args);
                }
            }
        } catch (ProtocolError.Http e) {
            connection.refuseHttp();
        } catch (ProtocolError e) {
            connection.refuse("ERR Protocol error: " + e.getMessage());
        }
        if (!connection.takesCommands()) {
            dropInput();
        } else {
            input.trim(channel.alloc());
            keepInput();
        }
    }

    /** Counts the input that outlasts its read. Closes the connection if it has grown, and the server has no room for it. */
    private void keepInput() {
        ByteBuf rest = input.buffer();
        int before = countedBytes;
        count(rest == null ? 0 : rest.capacity());
        if (rest != null && countedBytes > before && readBuffers.refuses(rest.readableBytes())) {
            connection.refuseInput(undecodedBytes());
            dropInput();
        }
    }

    private void dropInput() {
        input.release();
        count(0);
    }

    private void count(int bytes) {
        if (bytes != countedBytes) {
            readBuffers.add(bytes - countedBytes);
            countedBytes = bytes;
        }
    }

    /** Executes no command until {@link #resume}. The rest of the input is kept. */
    private void pause() {
        paused = true;
        connection.memory().inputPauses();
        readWhilePaused();
        if (connection.watchesEnd()) {
            input.trim(channel.alloc()); // The pause can take hours.
            // TCP delivers the end only behind all input.
            if (!inputEnded
                    && (undecodedBytes() < LEAST_WATCHED_BYTES
                            || connection.memory().budget().hasRoomForBlockedInput())) {
                channel.read();
            }
        }
        keepInput();
    }

    private long undecodedBytes() {
        ByteBuf rest = input.buffer();
        return (rest == null ? 0 : rest.readableBytes()) + connection.memory().keptInput();
    }

    /** A request that can never be complete must not wait for memory: it would delay other requests, and keys would be evicted for it. */
    private void endIfRequestIsCutOff() {
        if (inputEnded && decoder.waitsForMoreThan(undecodedBytes())) {
            connection.memory().dropRequest();
            connection.inputEnded();
        }
    }

    private void readWhilePaused() {
        channel.config()
                .setAutoRead(!inputEnded
                        && connection.hasUnreadOutput()
                        && connection.memory().mayKeepInput());
    }

    /** Frees the memory of a large request that is still arriving. Its rest is skipped, and its client gets an error. */
    void refuseIncompleteRequest() {
        if (connection.takesCommands() && decoder.skipLargeRequest()) {
            connection.memory().dropRequest();
            progressed();
        }
    }

    /** Replies to a request that the decoder has skipped. */
    private void refuse(boolean isTooLarge) {
        connection.memory().dropRequest();
        PendingReply reply = connection.replies().add(connection, 0);
        if (isTooLarge) {
            handler.tooLarge(connection, decoder.refusedHead(), "ERR " + decoder.lastExcess(), reply);
        } else {
            String reason =
                    "there is no memory for the request: " + connection.memory().refusal(decoder.refusedHeap());
            handler.noMemory(connection, decoder.refusedHead(), reason, reply);
        }
    }

    private void dispatch(byte[][] args) {
        ReplyMemory memory = connection.memory();
        // Each argument counts 16 bytes more than its content, so that a million empty arguments are not free.
        PendingReply reply = connection.replies().add(connection, decoder.lastRequestBytes() + 16L * args.length);
        memory.countDue(connection.replies(), false);
        long heap = memory.takeRequestHeap(RequestHeap.of(decoder.lastRequestBytes(), args.length), reply.bytes);
        reply.adopt(memory.takeRequest(), heap, memory.takePermit());
        try {
            handler.command(connection, args, reply);
        } catch (RuntimeException e) {
            String name = new String(args[0], StandardCharsets.UTF_8);
            ServerConnection.LOG.error("{}: command '{}' failed", connection, name, e);
            if (!reply.hasReply()) {
                reply.error("ERR internal error (" + e.getClass().getSimpleName() + "); see the server's log");
            }
        }
    }

    /** Replies were written, output was sent or read, or other connections have released memory. */
    private void progressed() {
        if (!paused || !connection.takesCommands()) {
            return;
        }
        readWhilePaused();
        if (!resumeScheduled && connection.canResume()) {
            // As a separate task, because this method can be called from within a command, and so that other
            // connections are served in between. The loop serves its sockets before a scheduled task.
            resumeScheduled = true;
            if (backlog.isEmpty()) {
                channel.eventLoop().execute(this::resumeOrClose);
            } else {
                channel.eventLoop().schedule(this::resumeOrClose, 0, TimeUnit.NANOSECONDS);
            }
        }
    }

    /** After a failure, nothing would continue the connection, and it would keep its memory. */
    private void resumeOrClose() {
        try {
            resume();
        } catch (RuntimeException | Error e) {
            fail(e);
        }
    }

    /** Executes the rest of the input, and one chunk of the backlog. */
    private void resume() {
        resumeScheduled = false;
        if (!connection.takesCommands()) {
            return;
        }
        paused = false;
        connection.inputArrived(0);
        connection.holdFlush();
        process();
        ByteBuf chunk = paused || !connection.takesCommands() ? null : backlog.poll();
        if (chunk != null) {
            connection.memory().releaseInput(chunk.readableBytes());
            input.add(chunk, channel.alloc());
            process();
        }
        if (!paused && !backlog.isEmpty() && connection.takesCommands()) {
            pause();
            progressed();
        }
        connection.flush();
        if (paused) {
            return;
        }
        if (!inputEnded) {
            connection.memory().inputContinues();
            channel.config().setAutoRead(true);
        } else if (connection.takesCommands()) {
            connection.inputEnded();
        }
    }
}
