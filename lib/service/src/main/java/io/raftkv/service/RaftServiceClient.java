package io.raftkv.service;

import io.raftkv.client.ClientRequest;
import io.raftkv.client.Completions;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Calls a service. The client finds the leader, follows changes of the members, and repeats each call until it has a reply.
 *
 * <pre>{@code
 * try (var client = RaftServiceClient.connect(args[0], Tickets.CODECS)) {
 *     long ticket = client.submit("buyer").join();
 *     System.out.println("ticket " + ticket + " of " + client.query("sold").join());
 * }
 * }</pre>
 *
 * <p>The futures fail with a {@link ServiceException}. They complete on threads of the client, where callbacks may block.
 *
 * <p>Threads: any. One client is enough for a program.
 */
public final class RaftServiceClient<C, Q, R> implements AutoCloseable {
    private final Codecs<C, Q, R> codecs;
    private final ClientCore core;
    private final ClientSession session;
    private final Queries queries;
    private final Completions completions = new Completions("raftkv-service-callback", ClientCore.MAX_OPEN);

    private RaftServiceClient(Builder<C, Q, R> settings) throws IOException {
        this.codecs = settings.codecs;
        this.core = new ClientCore(settings.seeds, codecs.service(), settings.peerKey, settings.timeoutMs);
        this.session = new ClientSession(core, codecs.version());
        this.queries = new Queries(core, codecs.version(), settings.reader);
    }

    /** Like {@link #builder}, with the default settings. */
    public static <C, Q, R> RaftServiceClient<C, Q, R> connect(String addresses, Codecs<C, Q, R> codecs)
            throws IOException {
        return builder(addresses, codecs).connect();
    }

    /** @param addresses {@code host:port,host:port}, of any members. One that runs is enough */
    public static <C, Q, R> Builder<C, Q, R> builder(String addresses, Codecs<C, Q, R> codecs) {
        return new Builder<>(HostPort.parseList(addresses), codecs);
    }

    /**
     * Executes a command once, also if leaders or connections fail meanwhile. Commands that are open at the same time may be executed
     * in any order. Blocks while 1,000 calls are open.
     */
    public CompletableFuture<R> submit(C command) {
        return call(codecs.commands(), command, session::command, true);
    }

    /** Reads the state, which contains each command that was acknowledged before this call. Blocks while 1,000 calls are open. */
    public CompletableFuture<R> query(Q query) {
        return call(codecs.queries(), query, queries::query, false);
    }

    /** Returns the calls for operators. They use the connections of this client, and end with it. */
    public ServiceAdmin admin() {
        return new ServiceAdmin(core, false);
    }

    private <T> CompletableFuture<R> call(
            Codec<T> codec, T value, Function<byte[], ClientRequest> request, boolean isCommand) {
        byte[] bytes;
        try {
            bytes = codec.encode(Objects.requireNonNull(value));
        } catch (IOException | RuntimeException e) {
            return refused(ServiceException.REFUSED, "the codec could not encode the request: " + e);
        }
        if (bytes.length > Wire.MAX_BYTES) {
            return refused(
                    ServiceException.REFUSED,
                    "a request of " + bytes.length + " bytes is above the limit of " + Wire.MAX_BYTES);
        } else if (completions.isFull()) {
            return refused(ServiceException.BUSY, "more than " + ClientCore.MAX_OPEN + " callbacks have not returned");
        }
        ClientRequest started = request.apply(bytes);
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(core.timeoutMs());
        CompletableFuture<R> result = new CompletableFuture<>();
        core.engine()
                .startWaiting(started)
                .whenComplete((reply, failure) ->
                        completions.add(() -> complete(result, reply, failure, isCommand), deadlineNanos));
        return result;
    }

    private CompletableFuture<R> refused(String code, String text) {
        return CompletableFuture.failedFuture(new ServiceException(code, text, false));
    }

    private void complete(
            CompletableFuture<R> result, @Nullable RespValue reply, @Nullable Throwable failure, boolean isCommand) {
        if (failure != null) {
            result.completeExceptionally(failure);
            return;
        }
        try {
            result.complete(
                    reply instanceof RespValue.Bulk bulk ? codecs.replies().decode(bulk.bytes()) : null);
        } catch (Throwable e) {
            result.completeExceptionally(new ServiceException(
                    ServiceException.NO_RESULT, "the codec could not decode the reply: " + e, isCommand));
        }
    }

    /** Fails the open calls, and ends the threads. Idempotent; callbacks may call it. */
    @Override
    public void close() {
        core.close(session::close);
        completions.close();
    }

    /** The settings of a client. Threads: one at a time. */
    public static final class Builder<C, Q, R> {
        private final List<HostPort> seeds;
        private final Codecs<C, Q, R> codecs;
        private @Nullable Path peerKey;
        private @Nullable HostPort reader;
        private int timeoutMs = 10_000;

        private Builder(List<HostPort> seeds, Codecs<C, Q, R> codecs) {
            this.seeds = seeds;
            this.codecs = codecs;
        }

        /** Uses TLS with the key of the members, see {@link RaftService.Builder#peerKey}. */
        public Builder<C, Q, R> peerKey(Path file) {
            peerKey = file;
            return this;
        }

        /** Sets the time for one call with all its attempts. Default: 10 s. */
        public Builder<C, Q, R> timeout(Duration limit) {
            timeoutMs = ClientCore.checkedMs(limit);
            return this;
        }

        /**
         * Sends queries to this member, for example a read-only one. They go to the leader if that member fails, or has not replied
         * after a quarter of the {@link #timeout}. They stay linearizable.
         *
         * @param address as the service lists the member
         */
        public Builder<C, Q, R> queryAt(String address) {
            reader = HostPort.parse(address);
            return this;
        }

        /**
         * Returns a client at once. It connects in the background, so the service may start later.
         *
         * @throws IOException if the peer key cannot be read
         */
        public RaftServiceClient<C, Q, R> connect() throws IOException {
            return new RaftServiceClient<>(this);
        }
    }
}
