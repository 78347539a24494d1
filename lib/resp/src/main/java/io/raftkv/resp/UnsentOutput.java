package io.raftkv.resp;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.raftkv.net.tls.ServerTls;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * The output of one connection that its socket has not accepted yet. Counts its memory in the server's {@link OutputBudget}, and notices a
 * client that does not read.
 *
 * <p>Threads: the connection's loop; {@link #bytes} any.
 */
final class UnsentOutput {
    /** While the server's budget is exhausted, a client may have this many unread bytes and still receive messages. */
    private static final int RELIEVED_BYTES = 256 * 1024;

    /**
     * Several times the interval between calls of {@link #isStalled}, which is 1 s while connections wait for memory.
     */
    private static final long MAX_LOOK_NANOS = TimeUnit.SECONDS.toNanos(4);

    /** Bytes that a client must read or send to count as active. With less, it could hold its memory for hours. */
    static final int MIN_PROGRESS_BYTES = 64 * 1024;
    /** The objects of a large {@link SharedMessage} in the output of one connection. The budget counts them twice, to spare the heap. */
    private static final int DELIVERY_BYTES = 500;

    /** With TLS, unread output costs about twice its size, and at most this much more: for unfinished records in both directions. */
    private static final int TLS_BYTES = 64 * 1024;

    private final Channel channel;
    private final RespEncoder encoder;
    private final OutputBudget server;
    private final LongConsumer onCounted;
    private final Runnable onDrained;
    /** The memory of unsent output that is counted in {@link #server}. */
    private long counted;

    /** The empty part of the last buffer of {@link #passBuffer}. */
    private int spareBytes;

    /** Unsent bytes of large {@link SharedMessage messages}, which count themselves, less what their deliveries take. */
    private long sharedBytes;

    private boolean drainIsWatched;
    /** Whether the socket has accepted all flushed output since the last call of {@link #isStalled}. */
    private boolean hasDrained;

    private boolean ended;
    /** The unread bytes and those of kept input, when they last changed by {@link #MIN_PROGRESS_BYTES}. */
    private long stalledBytes;
    /** The time of that change. */
    private long stalledSinceNanos;
    /** The time of the last call of {@link #isStalled}. */
    private long lookedNanos;

    /**
     * @param onCounted receives the memory that the output costs whenever that changes, and may close the connection
     * @param onDrained called when the socket has accepted all flushed output
     */
    UnsentOutput(
            Channel channel, RespEncoder encoder, OutputBudget server, LongConsumer onCounted, Runnable onDrained) {
        this.channel = channel;
        this.encoder = encoder;
        this.server = server;
        this.onCounted = onCounted;
        this.onDrained = onDrained;
    }

    long countedBytes() {
        return counted;
    }

    /** Returns whether the socket has not accepted all flushed output. {@link #onDrained} is called when it has. */
    boolean isDraining() {
        return drainIsWatched;
    }

    /**
     * Passes the buffer of the encoder to the channel, unless the client reads too slowly. Then only full buffers follow, because thousands of
     * partly filled ones would take far more memory than their content.
     */
    boolean passBuffer() {
        if (!drainIsWatched) {
            spareBytes = encoder.spareBytes();
            encoder.drain();
        }
        return !drainIsWatched;
    }

    /**
     * Counts a large message that is about to be written. Pass the result to {@link #deliveryEnds} when it is sent or dropped.
     *
     * @param spareBefore the empty part of the buffer before it
     */
    int deliveryBegins(int messageBytes, int spareBefore) {
        int bytes = messageBytes - spareBefore - 2 * DELIVERY_BYTES;
        sharedBytes += bytes;
        server.account().add(DELIVERY_BYTES);
        return bytes;
    }

    void deliveryEnds(int bytes) {
        sharedBytes -= bytes;
        server.account().release(DELIVERY_BYTES);
    }

    /**
     * Returns whether a client with this many unread bytes must be disconnected, because the memory of the server is used up and messages
     * cannot wait.
     */
    boolean mustRelieve(long unreadBytes) {
        return server.isFull() && (unreadBytes > RELIEVED_BYTES || holdsItsShare());
    }

    /** Thousands of clients can use up the budget, although each of them holds little. Half counts, because the share grows as they leave. */
    private boolean holdsItsShare() {
        return drainIsWatched && counted >= server.shareBytes() / 2;
    }

    /** Offers all output to the socket before the next flush of the connection. */
    void sendEarly() {
        if (passBuffer()) {
            channel.flush();
        }
        flushed();
    }

    /** Counts the output that the socket has not accepted yet, and again when it has. Called after each flush. */
    void flushed() {
        count();
        if (counted > 0 && !drainIsWatched) {
            drainIsWatched = true;
            // Netty completes a write before it subtracts its size, so the count is correct only in the next task.
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                    .addListener(sent -> channel.eventLoop().execute(this::drained));
        }
    }

    void count() {
        long unsent = bytes();
        long taken = unsent == 0
                ? 0
                : Math.max(0, unsent + ServerTls.encryptedOfUnfinished(channel) - sharedBytes)
                        + spareBytes
                        + encoder.bufferedBytes()
                        + encoder.spareBytes();
        if (!ended) {
            setCounted(taken);
        }
    }

    private void setCounted(long takenBytes) {
        if (takenBytes != counted) {
            server.changeUnsent(counted, takenBytes);
            counted = takenBytes;
            onCounted.accept(takenBytes + (ServerTls.isEncrypted(channel) ? Math.min(takenBytes, TLS_BYTES) : 0));
        }
    }

    private void drained() {
        drainIsWatched = false;
        hasDrained = true;
        flushed();
        onDrained.run();
    }

    /** Returns whether the client has read less than {@link #MIN_PROGRESS_BYTES} for {@code forNanos}, and its kept input has changed as little. */
    boolean isStalled(long forNanos, long keptInputBytes) {
        ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
        // totalPendingWriteBytes counts a large value until all of it was sent.
        long unread = buffer == null ? 0 : buffer.totalPendingWriteBytes() - buffer.currentProgress();
        long now = System.nanoTime();
        // Equal numbers prove nothing if the last check was long ago.
        if (hasDrained
                || (unread < MIN_PROGRESS_BYTES && !holdsItsShare())
                || Math.abs(unread + keptInputBytes - stalledBytes) >= MIN_PROGRESS_BYTES
                || now - lookedNanos > MAX_LOOK_NANOS) {
            stalledBytes = unread + keptInputBytes;
            stalledSinceNanos = now;
        }
        lookedNanos = now;
        hasDrained = false;
        return now - stalledSinceNanos > forNanos;
    }

    /** Releases the memory of a closed connection. */
    void end() {
        ended = true;
        setCounted(0);
    }

    /** Returns whether further output needs no progress of the client. A closed socket discards it, see {@link PipelineRest}. */
    boolean isWritable() {
        return channel.isWritable() || !channel.isOpen() && !ended;
    }

    /** Returns the bytes of output that the socket has not accepted yet. */
    long bytes() {
        ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
        return buffer == null ? 0 : buffer.totalPendingWriteBytes();
    }
}
