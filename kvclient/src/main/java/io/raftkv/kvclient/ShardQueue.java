package io.raftkv.kvclient;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gives the writes of one shard their numbers in a session. The first write opens the session. While the session is
 * being opened or has no free number, writes wait, and reads wait behind them, so that requests are sent in their
 * order.
 *
 * <p>If the session cannot be opened, each waiting write follows MOVED or retries later, as if the write itself had
 * been refused.
 *
 * <p>Threads: the client's event loop.
 */
final class ShardQueue {
    private static final byte[] SESSION = KvAsync.bytes("RKV.SESSION");
    private static final byte[] OPEN = KvAsync.bytes("OPEN");
    private static final byte[] CLOSE = KvAsync.bytes("CLOSE");
    /** Large replies are acknowledged by a separate request if no write follows within this time. */
    private static final int IDLE_MS = 100;

    private final KvDispatcher dispatcher;
    private final int shard;
    private final ArrayDeque<KvRequest> waiting = new ArrayDeque<>();
    private @Nullable WriteSession session;
    private boolean opening;
    private boolean acknowledging;

    ShardQueue(KvDispatcher dispatcher, int shard) {
        this.dispatcher = dispatcher;
        this.shard = shard;
    }

    /** Returns whether a request may be sent to a server now. If not, the request waits and is attempted again. */
    boolean admits(KvRequest request, RespClient client, HostPort server) {
        if (waiting.isEmpty() && hasNumberFor(request)) {
            request.admit(session);
            return true;
        }
        waiting.add(request);
        if (session == null && !opening) {
            open(request.key(), client, server);
        }
        return false;
    }

    private boolean hasNumberFor(KvRequest request) {
        return !request.needsSession() || session != null && !session.isFull();
    }

    private void open(byte[] key, RespClient client, HostPort server) {
        opening = true;
        client.send(SESSION, OPEN, key)
                .orTimeout(dispatcher.config().requestTimeoutMs(), TimeUnit.MILLISECONDS)
                .whenComplete((reply, failure) -> dispatcher.engine().run(() -> opened(key, server, reply, failure)));
    }

    private void opened(byte[] key, HostPort server, @Nullable RespValue reply, @Nullable Throwable failure) {
        opening = false;
        if (reply instanceof RespValue.Bulk name) {
            session = new WriteSession(name.bytes(), key);
            admitWaiting();
            return;
        }
        for (KvRequest request : takeWaiting()) {
            if (!request.needsSession()) {
                request.run();
            } else if (reply instanceof RespValue.Error error && ErrorCode.of(error) != ErrorCode.UNKNOWN) {
                request.refused(error, server);
            } else {
                request.notSent(server, server + " did not open a session: " + (reply == null ? failure : reply));
            }
        }
    }

    /** Frees the number of a write that has ended. See {@link WriteSession#ended}. */
    void ended(WriteSession of, long number, boolean mayBeLarge) {
        of.ended(number, mayBeLarge);
        if (of == session) {
            if (mayBeLarge) {
                acknowledgeLater();
            }
            admitWaiting();
        }
    }

    private void admitWaiting() {
        while (!waiting.isEmpty() && (waiting.getFirst().isEnded() || hasNumberFor(waiting.getFirst()))) {
            KvRequest first = waiting.removeFirst();
            if (!first.isEnded()) {
                first.admit(session);
                first.run();
            }
        }
    }

    private void acknowledgeLater() {
        if (!acknowledging) {
            acknowledging = true;
            dispatcher.engine().after(IDLE_MS, () -> {
                acknowledging = false;
                acknowledge();
            });
        }
    }

    private void acknowledge() {
        if (session == null || !session.owesAcknowledgement()) {
            return;
        }
        byte[][] request = session.acknowledgement();
        if (request == null) {
            acknowledgeLater();
        } else {
            dispatcher.tryCallShard(shard, request);
        }
    }

    /** The server no longer has the session. The next write opens another one. */
    void expired(WriteSession old) {
        if (old == session) {
            session = null;
            takeWaiting().forEach(KvRequest::run);
        }
    }

    private List<KvRequest> takeWaiting() {
        List<KvRequest> requests = List.copyOf(waiting);
        waiting.clear();
        return requests;
    }

    /** Closes the session over a connection. Completes immediately if there is no session. */
    CompletableFuture<RespValue> close(RespClient client) {
        WriteSession last = session;
        session = null;
        return last == null
                ? CompletableFuture.completedFuture(RespValue.ok())
                : client.send(SESSION, CLOSE, last.key(), last.name());
    }
}
