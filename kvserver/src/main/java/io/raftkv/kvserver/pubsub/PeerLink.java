package io.raftkv.kvserver.pubsub;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.ledger.Account;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.io.IOException;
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
    /** A server that sends no reply for 10 s hangs, or its machine was switched off. */
    private static final LinkPolicy POLICY = LinkPolicy.untilSilent(100, 10_000);

    private final HostPort server;
    private final EventLoop loop;
    private final Link link;
    private final DropLog drops;
    private final Account account;
    private final AtomicLong waitingBytes = new AtomicLong();
    private long nextAttemptNanos = System.nanoTime();

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Message(byte[][] command, CompletableFuture<RespValue> reply) {}

    PeerLink(HostPort server, EventLoop loop, PeerConnector peers, Account account) {
        this.account = account;
        this.link = peers.link(loop, server, OPTIONS, POLICY);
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

    /** Returns whether the server replies now. Connects without the pause after a failure, and finds a connection of its earlier run. */
    CompletableFuture<Boolean> reconnect() {
        return CompletableFuture.supplyAsync(link::connection, loop)
                .thenCompose(connecting -> connecting)
                .thenCompose(open -> open.send("RKV.PUBSUB", "NUMSUB")) // After PING, it would count as a client.
                .handle((reply, failure) -> failure == null);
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
        if (!link.isActive() && System.nanoTime() - nextAttemptNanos >= 0) {
            link.use((open, failure) -> nextAttemptNanos = System.nanoTime() + RETRY_NANOS);
        }
        if (!link.isActive()) {
            drop(message);
            return;
        }
        link.use((open, failure) -> write(open, message));
        if (link.isFailing() || link.silentMs() >= PATIENCE_MS) {
            fail(message);
        }
    }

    private void write(@Nullable RespClient open, Message message) {
        if (open == null) {
            drop(message);
            return;
        }
        open.send(message.command).whenComplete((reply, failure) -> {
            if (failure == null && !reply.isError()) {
                count(-bytesOf(message.command));
                message.reply.complete(reply);
            } else {
                drop(message);
            }
        });
    }
}
