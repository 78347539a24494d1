package io.raftkv.kvserver.pubsub;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.ledger.Account;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to one other server, over one connection and in their order. A message is never sent twice. While the server is not
 * reachable or does not reply, messages are dropped.
 *
 * <p>Threads: {@link #send} any; the rest the event loop of the connection.
 */
final class PeerLink {
    /** So many bytes may wait for a reply in any case. Otherwise a server that hangs would cost the messages for all others. */
    private static final long UNASKED_BYTES = 1 << 20;

    /** Memory of a message, besides its bytes. */
    private static final int MESSAGE_BYTES = 256;

    private static final RespClient.Options OPTIONS = RespClient.Options.DEFAULT.withMaxInFlight(1 << 17);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** How long senders wait for a reply. After this time without any reply, they do not wait. */
    static final int PATIENCE_MS = 1_000;
    /** A server that sends no reply for so long hangs. */
    private static final long SILENCE_SECONDS = 10;

    private final HostPort server;
    private final EventLoop loop;
    private final PeerConnector peers;
    private final DropLog drops;
    private final Account account;
    private final AtomicLong waitingBytes = new AtomicLong();
    /** Messages that wait for the connection. */
    private final ArrayDeque<Message> waiting = new ArrayDeque<>();

    private @Nullable RespClient client;
    private boolean isConnecting;
    /** Whether the last attempt to connect has failed. */
    private boolean isLost;

    private boolean isWatched;
    private long nextAttemptNanos = System.nanoTime();
    /** When the last reply arrived, or when the first message after it was sent. */
    private long silentSinceNanos;

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Message(byte[][] command, CompletableFuture<RespValue> reply) {}

    PeerLink(HostPort server, EventLoop loop, PeerConnector peers, Account account) {
        this.account = account;
        this.peers = peers;
        this.server = server;
        this.loop = loop;
        this.drops = new DropLog("the subscribers at server " + server
                + " miss messages, because this server is not reachable or too slow");
    }

    /** Sends a command, or drops it. The reply fails if the server has not replied, or is not expected to do so soon. */
    CompletableFuture<RespValue> send(byte[]... command) {
        Message message = new Message(command, new CompletableFuture<>());
        long bytes = bytesOf(command);
        boolean fits = waitingBytes.get() < UNASKED_BYTES || account.hasRoomFor(bytes);
        count(bytes);
        if (!fits) {
            drop(message);
            return message.reply;
        }
        try {
            loop.execute(() -> sendOnLoop(message));
        } catch (RejectedExecutionException closing) {
            drop(message);
        }
        return message.reply;
    }

    /** Returns the number of messages that were not sent, or may not have arrived. */
    long dropped() {
        return drops.total();
    }

    private static long bytesOf(byte[][] command) {
        long bytes = MESSAGE_BYTES;
        for (byte[] arg : command) {
            bytes += arg.length;
        }
        return bytes;
    }

    private void count(long bytes) {
        waitingBytes.addAndGet(bytes);
        account.add(bytes);
    }

    private void drop(Message message) {
        count(-bytesOf(message.command));
        drops.count();
        fail(message);
    }

    /** Ends the waiting of the sender. The message may still arrive. */
    private void fail(Message message) {
        message.reply.completeExceptionally(new IOException("no reply from " + server));
    }

    private void sendOnLoop(Message message) {
        RespClient open = client;
        if (open != null && open.isOpen()) {
            write(open, message);
        } else if (isConnecting || System.nanoTime() - nextAttemptNanos >= 0) {
            waiting.add(message);
            connect();
            if (isLost) {
                fail(message);
            }
        } else {
            drop(message);
        }
    }

    private void write(RespClient open, Message message) {
        silentSinceNanos = open.inFlight() == 0 ? System.nanoTime() : silentSinceNanos;
        open.send(message.command).whenComplete((reply, failure) -> {
            silentSinceNanos = System.nanoTime();
            if (failure == null && !reply.isError()) {
                count(-bytesOf(message.command));
                message.reply.complete(reply);
            } else {
                drop(message);
            }
        });
        if (System.nanoTime() - silentSinceNanos > TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS)) {
            fail(message);
        }
        watch(open);
    }

    private void connect() {
        if (isConnecting) {
            return;
        }
        isConnecting = true;
        peers.connect(loop, server, OPTIONS).whenComplete((connected, failure) -> {
            if (loop.inEventLoop()) {
                connected(connected);
            } else {
                loop.execute(() -> connected(connected));
            }
        });
    }

    private void connected(@Nullable RespClient connected) {
        isConnecting = false;
        client = connected;
        isLost = connected == null;
        nextAttemptNanos = System.nanoTime() + RETRY_NANOS;
        for (Message message = waiting.poll(); message != null; message = waiting.poll()) {
            if (connected == null) {
                drop(message);
            } else {
                write(connected, message);
            }
        }
    }

    /** Closes the connection if there is no reply for {@link #SILENCE_SECONDS}, for example because the other machine was switched off. */
    private void watch(RespClient open) {
        if (isWatched) {
            return;
        }
        isWatched = true;
        long before = open.receivedReplies();
        loop.schedule(
                () -> {
                    isWatched = false;
                    if (open.inFlight() > 0 && open.receivedReplies() == before) {
                        open.close();
                    } else if (open.inFlight() > 0) {
                        watch(open);
                    }
                },
                SILENCE_SECONDS,
                TimeUnit.SECONDS);
    }
}
