package io.raftkv.resp.link;

import io.netty.channel.EventLoop;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one connection to a server. It connects when it is first used, and again after the connection has ended. It never repeats a
 * request.
 *
 * <p>A host that is cut off keeps its connections open and never replies. So the link measures silence, and a {@link LinkPolicy} acts
 * on it. Time is counted in checks. Therefore a pause of this process does not count as silence of the server.
 *
 * <p>Threads: one event loop. The connection ends with the loop.
 */
public final class Link {
    private final EventLoop loop;
    private final String server;
    private final Supplier<CompletableFuture<RespClient>> connector;
    private final LinkPolicy policy;

    /** One future for each user, because the stages of a shared future run in any order. Null unless the link connects. */
    private @Nullable Queue<CompletableFuture<RespClient>> waiting;

    private @Nullable RespClient client;
    private boolean isPrepared;
    private boolean isFailing;
    private boolean isClosed;
    private boolean isWatched;
    private boolean isProbed;

    /** Of {@link #client}, at the last check. */
    private long replies;

    private long silentMs;
    private long idleMs;

    /**
     * @param server names the other side in messages
     * @param connector opens a connection on {@code loop}, within a time limit
     */
    public Link(EventLoop loop, String server, Supplier<CompletableFuture<RespClient>> connector, LinkPolicy policy) {
        this.loop = loop;
        this.server = server;
        this.connector = connector;
        this.policy = policy;
    }

    /** Passes on the connection, or the reason why there is none: in the order of the calls, and at once if the connection is open. */
    public void use(BiConsumer<@Nullable RespClient, @Nullable Throwable> user) {
        assert loop.inEventLoop();
        RespClient open = open();
        if (open == null || waiting != null) {
            enqueue().whenComplete(user);
        } else {
            watch();
            user.accept(open, null);
        }
    }

    /** Like {@link #use}, with a future. */
    public CompletableFuture<RespClient> connection() {
        CompletableFuture<RespClient> result = new CompletableFuture<>();
        use((open, failure) -> complete(result, open, failure));
        return result;
    }

    /**
     * Sends a request with a deadline. At the deadline, the request fails and the link disconnects.
     *
     * @return the reply, which may be an error
     */
    public CompletableFuture<RespValue> ask(int timeoutMs, String... request) {
        CompletableFuture<RespValue> result = new CompletableFuture<>();
        Future<?> deadline = loop.schedule(
                () -> {
                    result.completeExceptionally(
                            new IOException(server + " did not reply within " + timeoutMs + " ms"));
                    lose();
                },
                timeoutMs,
                TimeUnit.MILLISECONDS);
        result.whenComplete((reply, failure) -> deadline.cancel(false));
        use((open, failure) -> {
            if (open == null) {
                result.completeExceptionally(failure);
            } else if (!result.isDone()) {
                open.send(request).whenComplete((reply, lost) -> complete(result, reply, lost));
            }
        });
        return result;
    }

    /** Returns the connection if it is ready for use; else null. */
    public @Nullable RespClient open() {
        return isPrepared && client != null && client.isOpen() ? client : null;
    }

    /** Returns whether the link has a connection, or is opening one. */
    public boolean isActive() {
        return !isClosed && (waiting != null || open() != null);
    }

    /** Returns whether the last attempt to connect has failed, or a deadline or a probe since then. */
    public boolean isFailing() {
        return isFailing;
    }

    /** Returns for how long requests have waited without any reply. */
    public long silentMs() {
        return client != null && client.isOpen() && client.receivedReplies() == replies ? silentMs : 0;
    }

    /** Returns for how long the connection had had no request at the last check. */
    public long idleMs() {
        return idleMs;
    }

    /**
     * Distinguishes a slow server from a lost one. Disconnects if a test over another connection fails, and no reply has arrived
     * meanwhile. Does nothing while an earlier test runs.
     */
    public void probe(Supplier<CompletableFuture<?>> test) {
        RespClient probed = client;
        if (probed == null || isProbed) {
            return;
        }
        isProbed = true;
        long before = probed.receivedReplies();
        test.get()
                .whenCompleteAsync(
                        (result, failure) -> {
                            isProbed = false;
                            if (failure != null && probed.equals(client) && probed.receivedReplies() == before) {
                                lose();
                            }
                        },
                        loop);
    }

    /** Closes the connection, so that its requests fail. An attempt to connect continues. */
    public void disconnect() {
        assert loop.inEventLoop();
        RespClient old = client;
        client = null;
        if (old != null) {
            old.close();
        }
    }

    /** Disconnects for good. Waiting and later users receive a failure. */
    public void close() {
        isClosed = true;
        disconnect();
    }

    private void lose() {
        isFailing = true;
        disconnect();
    }

    private CompletableFuture<RespClient> enqueue() {
        if (isClosed) {
            return closedFailure();
        }
        CompletableFuture<RespClient> user = new CompletableFuture<>();
        boolean isFirst = waiting == null;
        Queue<CompletableFuture<RespClient>> users = waiting == null ? new ArrayDeque<>() : waiting;
        users.add(user);
        if (isFirst) {
            waiting = users;
            connector.get().thenCompose(this::prepare).whenComplete((made, failure) -> release(users, made, failure));
        }
        return user;
    }

    private CompletableFuture<RespClient> prepare(RespClient made) {
        client = made;
        isPrepared = false;
        if (isClosed) {
            return closedFailure();
        }
        replies = made.receivedReplies();
        silentMs = 0;
        idleMs = 0;
        watch();
        return policy.prepare().apply(made).thenApply(prepared -> made);
    }

    private CompletableFuture<RespClient> closedFailure() {
        return CompletableFuture.failedFuture(new IOException("the connection to " + server + " was closed"));
    }

    /** A user may call {@link #use} again. That call joins the queue after a success, and starts another attempt after a failure. */
    private void release(
            Queue<CompletableFuture<RespClient>> users, @Nullable RespClient made, @Nullable Throwable failure) {
        if (failure != null) {
            waiting = null;
            lose();
            users.forEach(user -> user.completeExceptionally(RespClient.causeOf(failure)));
            return;
        }
        isPrepared = true;
        isFailing = false;
        watch();
        while (!users.isEmpty()) {
            users.remove().complete(made);
        }
        waiting = null;
    }

    private void watch() {
        if (!isWatched) {
            isWatched = true;
            loop.schedule(this::check, policy.checkMs(), TimeUnit.MILLISECONDS);
        }
    }

    private void check() {
        isWatched = false;
        RespClient checked = client;
        if (checked == null || !checked.isOpen()) {
            return;
        }
        boolean isQuiet = checked.receivedReplies() == replies;
        replies = checked.receivedReplies();
        silentMs = isQuiet && checked.inFlight() > 0 ? silentMs + policy.checkMs() : 0;
        idleMs = isQuiet && checked.inFlight() == 0 ? idleMs + policy.checkMs() : 0;
        if (policy.check().test(this, checked)) {
            watch();
        }
    }

    private static <T> void complete(CompletableFuture<T> result, @Nullable T value, @Nullable Throwable failure) {
        if (failure == null) {
            result.complete(value);
        } else {
            result.completeExceptionally(failure);
        }
    }
}
