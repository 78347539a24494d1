package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCounted;
import io.netty.util.concurrent.AbstractEventExecutor;
import io.raftkv.net.UnixSocket;
import io.raftkv.net.tls.ServerTls;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of a server: its identity, its due replies and its end. {@link RequestHandler} passes the received
 * commands.
 *
 * <p>Threads: the channel's loop, except for the methods that {@link RespConnection} allows to any thread.
 */
final class ServerConnection implements RespConnection {
    static final Logger LOG = LoggerFactory.getLogger(ServerConnection.class);

    // After a protocol error, the client can send for 2 s before it must have read the error. Otherwise it has 10 s
    // to read the last replies.
    private static final int LINGER_MS = 2_000;
    private static final int LAST_WORDS_MS = 10_000;

    /** So many bytes of messages are flushed at once. Otherwise a burst would be in memory for all its receivers together. */
    private static final int BURST_BYTES = 32 * 1024;

    /** See {@link #isOutputFull}. */
    private static final int INPUT_PER_OUTPUT = 4;

    /** At most one warning per minute, because a web page can open many connections. */
    private static final long HTTP_WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final AtomicLong lastHttpWarning = new AtomicLong();

    private final long id;
    private final Channel channel;
    private final BackPressure backPressure;
    private final Collection<RespConnection> peers;
    private final boolean isAtSecondPort;
    private final boolean isMember;
    private final @Nullable String certificateUser;
    private final RespEncoder encoder;
    private final UnsentOutput unsent;
    private final ReplyMemory memory;
    private final ReplyQueue replies;
    private final FlushList flushes;
    private final PushLimit pushLimit;
    private final PipelineRest rest;
    private Runnable onProgress = () -> {};
    private Runnable onStranger = () -> {};

    private @Nullable Object attachment;
    private final long openedNanos = System.nanoTime();
    private boolean hasFurtherInput;

    /** When the server has read the input that it executes now. */
    private long inputNanos = openedNanos;

    private @Nullable ConnectionUser user;
    private boolean isStranger;
    private @Nullable CommandSpec lastCommand;
    private String libraryName = "";
    private String libraryVersion = "";
    private Replies replyMode = Replies.ALL;
    private volatile @Nullable String name;
    private volatile int protocol = 2;
    private boolean flushComes;
    private boolean unflushed;
    /** Whether output is in the encoder until the client has read earlier output. */
    private boolean outputWaits;

    private volatile boolean pushesResults;
    private int pauses;
    private boolean watchesEnd;
    private volatile boolean closing;
    private boolean refused;

    ServerConnection(
            long id,
            Channel channel,
            BackPressure backPressure,
            OutputBudget output,
            FlushList flushes,
            Collection<RespConnection> peers,
            boolean isAtSecondPort) {
        this.id = id;
        this.channel = channel;
        this.backPressure = backPressure;
        this.flushes = flushes;
        this.peers = peers;
        this.isAtSecondPort = isAtSecondPort;
        this.isMember = ServerTls.isMember(channel);
        this.certificateUser = ServerTls.userOf(channel);
        this.rest = new PipelineRest(channel.eventLoop());
        this.pushLimit = new PushLimit(backPressure.maxPushBytes());
        this.encoder = new RespEncoder(channel.alloc(), this::write);
        this.unsent = new UnsentOutput(
                channel, encoder, output, bytes -> output.direct.slowReaders.count(this, bytes), this::drained);
        this.memory = new ReplyMemory(channel, unsent, backPressure, output, this::drained);
        this.replies = new ReplyQueue(encoder, this::repliesWritten, memory::release);
        int high = backPressure.maxBytes();
        channel.config().setWriteBufferWaterMark(new WriteBufferWaterMark(high / 2, high));
        // A client can send its commands, close its output (as `printf ... | nc` does) and still wait for the
        // replies.
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    }

    /**
     * Sets the listener that is called when replies have been sent, because the connection may then accept more
     * commands; and when the client leaves output unread.
     */
    void onProgress(Runnable listener) {
        onProgress = listener;
    }

    /** Sets the listener that is called when {@link #isStranger} changes. */
    void onStranger(Runnable listener) {
        onStranger = listener;
    }

    RespEncoder encoder() {
        return encoder;
    }

    ReplyQueue replies() {
        return replies;
    }

    ReplyMemory memory() {
        return memory;
    }

    PipelineRest rest() {
        return rest;
    }

    ByteBufAllocator allocator() {
        return channel.alloc();
    }

    @Override
    public boolean hasFurtherInput() {
        return hasFurtherInput;
    }

    void setFurtherInput(boolean isThere) {
        hasFurtherInput = isThere;
    }

    @Override
    public boolean isClosing() {
        return closing || rest.hasBegun();
    }

    @Override
    public boolean hasClientLeft() {
        return !channel.isOpen() || channel instanceof DuplexChannel duplex && duplex.isInputShutdown();
    }

    boolean takesCommands() {
        return !closing;
    }

    @Override
    public boolean hasRoomForReplies() {
        return unsent.isWritable() && !memory.budget().isFull();
    }

    /** Returns whether too many commands are unfinished, or too much output is unread. */
    boolean mustPause() {
        return pauses > 0 || isOutputFull() || backPressure.mustStop(replies) || lacksMemory();
    }

    /** Returns whether a paused connection can continue. */
    boolean canResume() {
        return pauses == 0 && !isOutputFull() && backPressure.mayResume(replies) && !lacksMemory();
    }

    /** Without room in the heap, each connection still executes one command at a time. */
    private boolean lacksMemory() {
        return memory.isUsedUp() || replies.count() > 0 && !memory.hasHeap();
    }

    /** Unread output may grow with the input that waits. The replies to large writes need far less memory than the commands. */
    private boolean isOutputFull() {
        return !unsent.isWritable() && unsent.bytes() >= memory.keptInput() / INPUT_PER_OUTPUT;
    }

    /** Returns whether the client must read before the socket accepts all output. */
    boolean hasUnreadOutput() {
        return unsent.isDraining() || !unsent.isWritable();
    }

    /** Notes the time of input, and counts its bytes. */
    void inputArrived(int bytes) {
        inputNanos = System.nanoTime();
        flushes.traffic().received(bytes);
    }

    long inputNanos() {
        return inputNanos;
    }

    void began(@Nullable CommandSpec command) {
        lastCommand = command;
    }

    /** Returns whether the next command gets no reply. */
    boolean takeSilence() {
        if (replyMode == Replies.ALL) {
            return false;
        }
        replyMode = replyMode == Replies.NONE ? Replies.NONE : Replies.ALL;
        return true;
    }

    void ended() {
        closing = true;
        replies.drop();
        memory.end();
        encoder.release();
    }

    /** Closes the connection after a protocol error. The client first receives its due replies and then the error. */
    void refuse(String error) {
        LOG.debug("{}: {}", this, error);
        refused = true;
        closing = true;
        replies.add(this, 0).error(error);
    }

    /**
     * Closes the connection without a reply, because the sender is a browser that executes a web page, and not a client
     * of this server.
     */
    void refuseHttp() {
        long now = System.nanoTime();
        long last = lastHttpWarning.get();
        boolean isDue = last == 0 || now - last > HTTP_WARNING_NANOS;
        if (isDue && lastHttpWarning.compareAndSet(last, now | 1)) {
            LOG.warn(
                    "{}: closed, because it sent an HTTP request (POST or Host:); a web page may be trying to write to"
                            + " this server. Further HTTP requests are not logged for a minute",
                    this);
        }
        close();
    }

    /** Closes the connection, because there is no memory for the rest of its input. */
    void refuseInput(long waitingBytes) {
        LOG.warn(
                "{}: closed, because {} bytes of its commands wait, and the memory for clients (maxmemory-clients) is"
                        + " used up; send shorter pipelines, or raise -Xmx",
                this,
                waitingBytes);
        memory.releaseInput(memory.keptInput()); // At once, so that other pipelines continue.
        close();
    }

    /** Executes no further command, and closes the connection after the due replies. */
    void serverCloses(RespHandler handler) {
        closeAfterReplies();
        // The end of a connection is reported to the handler anyway.
        if (channel.isActive()) {
            handler.serverCloses(this);
        }
    }

    /** The client has closed its output. */
    void inputEnded() {
        if (refused && replies.count() == 0) {
            close();
        } else {
            closeAfterReplies();
        }
    }

    /**
     * Closes the connection if it holds memory and has made no progress for {@code forNanos}. Called only while
     * memory is short. Clients who have not authenticated get no time.
     */
    void closeIfStalled(long forNanos) {
        if (isStranger && unsent.bytes() > 0) {
            LOG.debug("{}: closed, because a client without a user does not read its replies", this);
            close();
        } else if (memory.isStalled(forNanos)) {
            closeStalled(forNanos);
        }
    }

    /** See {@link RequestHandler#refuseIncompleteRequest}. */
    void refuseIncompleteRequest() {
        RequestHandler requests = channel.pipeline().get(RequestHandler.class);
        if (requests != null) {
            requests.refuseIncompleteRequest();
        }
    }

    /** See {@link SlowReaders}. */
    void closeAsSlowest() {
        if (channel.isOpen()) {
            LOG.warn(
                    "{}: closed, because unread output uses up the memory; it had {} bytes",
                    this,
                    unsent.countedBytes());
            close();
        }
    }

    private void closeStalled(long forNanos) {
        if (!memory.lacksInputMemory()) {
            LOG.warn(
                    "{}: closed, because other clients wait for its memory; for {} s it has read almost nothing of its"
                            + " replies, or sent almost nothing of an incomplete request",
                    this,
                    TimeUnit.NANOSECONDS.toSeconds(forNanos));
            close();
        } else if (!memory.mayKeepInput()) {
            refuseInput(memory.keptInput());
        }
    }

    // ---- output

    /** Continues parked requests, because the client has read output or other connections have released memory. */
    void drained() {
        memory.resume(replies.head());
        onProgress.run();
        if (outputWaits) {
            outputWaits = false;
            flushSoon();
        }
    }

    private void repliesWritten() {
        rest.replied();
        memory.countDue(replies, false);
        flushSoon();
        if (exceedsShareOfFlush()) {
            unsent.sendEarly();
        }
        drained();
        if (closing && replies.count() == 0) {
            finish();
        }
    }

    private void write(ByteBuf bytes) {
        if (rest.hasBegun()) {
            if (!rest.count(bytes.readableBytes())) {
                close();
            }
            bytes.release();
            return;
        }
        unflushed = true;
        flushes.traffic().sent(bytes.readableBytes());
        // A void promise saves an object. Failures reach exceptionCaught.
        channel.write(bytes, channel.voidPromise());
    }

    /** Postpones the flush: the caller must call {@link #flush} within this loop iteration. */
    void holdFlush() {
        flushComes = true;
    }

    private void flushSoon() {
        if (!flushComes) {
            flushComes = true;
            flushes.add(this);
        }
    }

    private boolean exceedsShareOfFlush() {
        return unsent.bytes() + encoder.bufferedBytes() > flushes.shareBytes();
    }

    void flush() {
        flushComes = false;
        memory.countDue(replies, true);
        outputWaits = !unsent.passBuffer();
        if (unflushed) {
            unflushed = false;
            channel.flush();
            unsent.flushed();
            onProgress.run(); // The connection may have paused for output that is now sent, or that stays unread.
        } else if (outputWaits) {
            unsent.count();
        }
    }

    @Override
    public void runOnLoop(Runnable task) {
        submit(task, eventLoop());
    }

    /** Like {@link #runOnLoop}, without the cost of waking the loop. */
    void runBeforeNextTask(Runnable task) {
        submit(task, eventLoop() instanceof AbstractEventExecutor loop ? loop::lazyExecute : eventLoop());
    }

    private void submit(Runnable task, Executor loop) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            // The event loop has ended and has closed all its connections.
            LOG.debug("{}: task dropped, because the event loop has ended", this);
        }
    }

    /** Sends the last replies and closes the connection. */
    private void finish() {
        if (rest.hasBegun()) {
            close();
            return;
        }
        encoder.drain();
        unflushed = false;
        channel.writeAndFlush(channel.alloc().buffer(0)).addListener(sent -> {
            if (refused && channel instanceof DuplexChannel duplex) {
                // Closing with unread input would reset the connection, and the client might never read the error.
                duplex.shutdownOutput();
                channel.config().setAutoRead(true);
                closeIn(LINGER_MS);
            } else {
                channel.close();
            }
        });
        closeIn(LAST_WORDS_MS);
    }

    private void closeIn(int delayMs) {
        if (channel.isActive()) {
            var timer = eventLoop().schedule(this::close, delayMs, TimeUnit.MILLISECONDS);
            channel.closeFuture().addListener((ChannelFutureListener) closed -> timer.cancel(false));
        }
    }

    // ---- RespConnection

    @Override
    public void push(RespValue.Push push) {
        if (protocol != 3) {
            throw new IllegalStateException("connection " + id + " uses protocol 2, which has no push messages");
        }
        sendBetweenReplies(push);
    }

    @Override
    public void willPushResults() {
        pushesResults = true;
    }

    @Override
    public void sendBetweenReplies(RespValue value) {
        if (eventLoop().inEventLoop()) {
            sendOnLoop(value);
        } else {
            runOnLoop(() -> sendOnLoop(value));
        }
    }

    private void sendOnLoop(RespValue value) {
        // The protocol may have changed while the message was passed to the loop.
        if ((protocol == 3 || !(value instanceof RespValue.Push)) && mayReceive()) {
            encoder.value(value);
            flushMessage();
        }
    }

    @Override
    public void message(RespValue.Push message) {
        if (!eventLoop().inEventLoop()) {
            runOnLoop(() -> message(message));
        } else if (mayReceive()) {
            encoder.message(message);
            flushMessage();
        }
    }

    @Override
    public void messageBehindReplies(RespValue.Push message) {
        if (!eventLoop().inEventLoop()) {
            runOnLoop(() -> messageBehindReplies(message));
        } else if ((replies.keepsReplies() || replies.holdsMessages()) && mayReceive()) {
            hold(held -> held.add(message));
        } else {
            message(message);
        }
    }

    /** Sends a message that other connections also receive. Threads: the connection's loop. */
    void deliver(SharedMessage message) {
        if (!mayReceive()) {
            return;
        } else if (message.lacksMemory()) {
            LOG.warn("{}: closing, because unread messages leave no memory for its next one", this);
            close();
        } else if (replies.holdsMessages()) {
            hold(held -> held.add(message, memory.budget().account()));
        } else {
            writeMessage(message);
            flushMessage();
        }
    }

    private void hold(ToLongFunction<HeldMessages> add) {
        replies.addMessage(this, add);
        memory.countDue(replies, false);
    }

    void writeMessage(SharedMessage message) {
        if (message.isLarge()) {
            writeShared(message);
        } else {
            encoder.messageBegins();
            encoder.copy(message.body());
        }
    }

    private void writeShared(SharedMessage message) {
        ByteBuf head = message.head();
        if (head != null) {
            encoder.messageBegins();
            encoder.copy(head);
        }
        int spareBytes = encoder.spareBytes();
        encoder.drain();
        if (head == null) {
            write(SharedMessage.firstByte(protocol));
        }
        int bytes = message.body().readableBytes();
        flushes.traffic().sent(bytes);
        int counted = unsent.deliveryBegins(bytes, spareBytes);
        ReferenceCounted body = message.retainBody();
        channel.write(message.body().retainedDuplicate()).addListener(sent -> {
            unsent.deliveryEnds(counted);
            body.release();
        });
    }

    /** Returns whether the connection is open. Closes it if the client does not read its messages. */
    private boolean mayReceive() {
        if (isClosing() || pushesResults) {
            return !isClosing();
        }
        long unread = unsent.bytes() + encoder.bufferedBytes() + replies.messageBytes();
        if (pushLimit.isExceeded(unread, System.nanoTime()) || unsent.mustRelieve(unread)) {
            LOG.warn("{}: closing, because the client does not read its messages; {} bytes are unread", this, unread);
            close();
            return false;
        } else if (!memory.mayHoldMessages(replies.messageBytes())) {
            LOG.warn("{}: closing, because its messages wait for a reply, and the heap has no room for more", this);
            close();
            return false;
        }
        return true;
    }

    private void flushMessage() {
        if (unsent.isDraining()) {
            outputWaits = true;
            unsent.count(); // Full buffers reach the channel without a flush.
            return;
        }
        flushSoon();
        if (unsent.bytes() >= BURST_BYTES || exceedsShareOfFlush()) {
            unsent.sendEarly();
        }
    }

    @Override
    public void setReplies(Replies wanted) {
        replyMode = wanted == Replies.ALL_BUT_NEXT && replyMode == Replies.NONE ? Replies.NONE : wanted;
    }

    @Override
    public boolean wantsNoReplies() {
        return replyMode == Replies.NONE;
    }

    @Override
    public void setLibrary(String attribute, String value) {
        if (attribute.equals("lib-name")) {
            libraryName = value;
        } else {
            libraryVersion = value;
        }
    }

    @Override
    public long idleNanos() {
        return System.nanoTime() - inputNanos;
    }

    @Override
    public void describe(ClientFields fields) {
        long unread = unsent.bytes();
        SocketAddress socket = UnixSocket.addressOf(channel);
        if (socket != null) {
            fields.flag('U');
        }
        fields.set("id", id)
                .set("addr", ClientFields.text(remoteAddress()))
                .set("laddr", ClientFields.text(socket == null ? channel.localAddress() : socket))
                .set("name", name == null ? "" : name)
                .set("age", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - openedNanos))
                .set("idle", TimeUnit.NANOSECONDS.toSeconds(idleNanos()))
                .set("flags", "N")
                .set("db", 0)
                .set("sub", 0)
                .set("psub", 0)
                .set("ssub", 0)
                .set("multi", -1)
                .set("watch", 0)
                .set("oll", replies.count())
                .set("omem", unread + replies.messageBytes())
                .set("tot-mem", replies.bytes() + unread)
                .set("cmd", lastCommand == null ? "NULL" : lastCommand.name())
                .set("user", user == null ? Credentials.DEFAULT_USER : user.name())
                .set("redir", -1)
                .set("resp", protocol)
                .set("lib-name", libraryName)
                .set("lib-ver", libraryVersion);
    }

    @Override
    public void pauseInput() {
        if (eventLoop().inEventLoop()) {
            pauses++;
        } else {
            runOnLoop(this::pauseInput);
        }
    }

    @Override
    public void watchEnd() {
        watchesEnd = true;
    }

    /** Returns whether a paused connection reads until there is input. */
    boolean watchesEnd() {
        return watchesEnd;
    }

    @Override
    public void resumeInput() {
        if (!eventLoop().inEventLoop()) {
            runOnLoop(this::resumeInput);
        } else if (--pauses == 0) {
            watchesEnd = false;
            onProgress.run();
        }
    }

    @Override
    public void closeAfterReplies() {
        if (!eventLoop().inEventLoop()) {
            runOnLoop(this::closeAfterReplies);
        } else if (!closing) {
            closing = true;
            if (replies.count() == 0) {
                finish();
            }
        }
    }

    @Override
    public void close() {
        if (eventLoop().inEventLoop()) {
            closing = true; // The rest of the input is not executed any more.
            encoder.release(); // The end of the channel is reported only behind all waiting tasks.
        }
        rest.forbid();
        if (channel.isOpen()) {
            channel.close();
        }
        runOnLoop(rest::end); // Never within a command.
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public int protocol() {
        return protocol;
    }

    @Override
    public void setProtocol(int version) {
        if (version != 2 && version != 3) {
            throw new IllegalArgumentException("there is no protocol " + version);
        }
        protocol = version;
        encoder.protocol(version);
    }

    @Override
    public @Nullable String name() {
        return name;
    }

    @Override
    public void setName(String newName) {
        name = newName.isEmpty() ? null : newName;
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals", "NullAway"}) // See the interface.
    public <T extends @Nullable Object> T attachment() {
        return (T) attachment;
    }

    @Override
    public void attach(@Nullable Object newAttachment) {
        attachment = newAttachment;
    }

    @Override
    public boolean isMember() {
        return isMember;
    }

    @Override
    public @Nullable String certificateUser() {
        return certificateUser;
    }

    @Override
    public @Nullable ConnectionUser user() {
        return user;
    }

    @Override
    public void setUser(@Nullable ConnectionUser newUser) {
        boolean wasStranger = isStranger;
        user = newUser;
        isStranger = newUser == null && !isMember;
        if (isStranger != wasStranger) {
            onStranger.run();
        }
    }

    /** Returns whether the client must authenticate. */
    boolean isStranger() {
        return isStranger;
    }

    @Override
    public EventLoop eventLoop() {
        return channel.eventLoop();
    }

    @Override
    public SocketAddress remoteAddress() {
        SocketAddress socket = UnixSocket.addressOf(channel);
        return socket == null ? channel.remoteAddress() : socket;
    }

    @Override
    public int localPort() {
        return channel.localAddress() instanceof InetSocketAddress local ? local.getPort() : 0;
    }

    @Override
    public CompletableFuture<Void> sendRaw(byte[] bytes) {
        if (isClosing()) {
            return CompletableFuture.failedFuture(new ClosedChannelException());
        }
        CompletableFuture<Void> sent = new CompletableFuture<>();
        encoder.drain();
        unflushed = true;
        flushes.traffic().sent(bytes.length);
        channel.write(Unpooled.wrappedBuffer(bytes)).addListener(result -> {
            if (result.isSuccess()) {
                sent.complete(null);
            } else {
                sent.completeExceptionally(result.cause());
            }
        });
        flushSoon();
        return sent;
    }

    @Override
    public int pendingReplies() {
        return replies.count();
    }

    @Override
    public long maxReplyBytes() {
        return memory.maxReplyBytes();
    }

    @Override
    public Collection<RespConnection> peers() {
        return peers;
    }

    @Override
    public String toString() {
        return "connection " + id + " from " + remoteAddress();
    }

    @Override
    public boolean isAtSecondPort() {
        return isAtSecondPort;
    }
}
