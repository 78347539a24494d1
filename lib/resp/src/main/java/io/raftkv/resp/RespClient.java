package io.raftkv.resp;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.raftkv.ledger.Account;
import io.raftkv.net.HostLookup;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.ClientTls;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a RESP server. It does not reconnect.
 *
 * <pre>{@code
 * RespClient.connect(loops, "127.0.0.1", 6379, RespClient.Options.DEFAULT)
 *         .thenCompose(client -> client.send("GET", "key"))
 *         .thenAccept(reply -> System.out.println(reply.asText()));
 * }</pre>
 *
 * <p>Commands are pipelined: none waits for the reply to another one, and all commands sent in one loop iteration share
 * one flush. There is no time-out per command; use {@link CompletableFuture#orTimeout}.
 *
 * <p>Threads: any thread may send. Futures complete on the connection's event loop, in the order of sending, so their
 * dependent stages must not block.
 */
public final class RespClient implements AutoCloseable {
    /** The code of the error by which a port of another protocol refuses a client. */
    public static final String WRONG_PORT = "WRONGPORT";

    /** The codes of the errors for a wrong or missing password. */
    private static final Set<String> LOGIN_ERRORS = Set.of("WRONGPASS", "NOAUTH", "DENIED");

    private final ClientHandler handler;

    private RespClient(ClientHandler handler) {
        this.handler = handler;
    }

    /**
     * Connects to a server. Host names are resolved on another thread.
     *
     * @param group event loops; the caller keeps ownership
     * @return completes on the connection's event loop. Fails with a {@link ConnectException} if the server refused the
     *     connection, with an {@link UnknownHostException}, with a {@link SocketTimeoutException} if there was no reply
     *     in time, or with another {@link IOException}. The message names the server, and contains the server's error
     *     text if HELLO was refused
     */
    public static CompletableFuture<RespClient> connect(EventLoopGroup group, String host, int port, Options options) {
        return connect(group, host, port, options, HostLookup.SYSTEM);
    }

    static CompletableFuture<RespClient> connect(
            EventLoopGroup group, String host, int port, Options options, HostLookup lookup) {
        CompletableFuture<RespClient> result = new CompletableFuture<>();
        EventLoop loop = group.next();
        String server = (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
        CompletableFuture<InetAddress> found = lookup.findLater(host);
        found.orTimeout(options.connectTimeoutMs(), TimeUnit.MILLISECONDS)
                .whenComplete((address, failure) -> onLoop(loop, result, () -> {
                    if (failure == null) {
                        connect(loop, new InetSocketAddress(address, port), server, options, result);
                    } else {
                        result.completeExceptionally(
                                failure instanceof TimeoutException
                                        ? new SocketTimeoutException("the address of host " + host
                                                + " was not found within " + options.connectTimeoutMs() + " ms")
                                        : failure.getCause());
                    }
                }));
        return result;
    }

    /**
     * Opens a connection over a channel of another kind than TCP. {@link Options#tls} has no effect.
     *
     * @param channel active, without handlers. Must be called on its event loop
     * @param server names the other side in messages
     */
    public static CompletableFuture<RespClient> over(Channel channel, String server, Options options) {
        CompletableFuture<RespClient> result = new CompletableFuture<>();
        ClientHandler handler = new ClientHandler(server, options);
        channel.pipeline().addLast(handler).fireChannelActive();
        greet(server, channel, handler, options, result);
        return result;
    }

    /** Returns whether {@link #connect} failed because the server refused, did not reply or is unknown. Trying again is of little use. */
    public static boolean isUnreachable(Throwable failure) {
        return failure instanceof ConnectException
                || failure instanceof UnknownHostException
                || failure instanceof SocketTimeoutException
                || failure instanceof NoAccess;
    }

    /** Returns the cause of a failure. Dependent stages of a future receive the failure inside of a {@link CompletionException}. */
    public static Throwable causeOf(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    private static void onLoop(EventLoop loop, CompletableFuture<RespClient> result, Runnable step) {
        try {
            if (loop.inEventLoop()) {
                step.run();
            } else {
                loop.execute(step);
            }
        } catch (RejectedExecutionException ended) {
            result.completeExceptionally(ended);
        }
    }

    private static void connect(
            EventLoop loop,
            InetSocketAddress address,
            String server,
            Options options,
            CompletableFuture<RespClient> result) {
        ClientHandler handler = new ClientHandler(server, options);
        ChannelFuture connecting = SocketIo.client(loop)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, options.connectTimeoutMs())
                .handler(handler)
                .connect(address);
        connecting.addListener(done -> {
            Channel channel = connecting.channel();
            if (connecting.isSuccess() && channel.localAddress().equals(channel.remoteAddress())) {
                // TCP can connect a socket with itself: repeated attempts to reach a free local port may use that
                // very port as their source.
                channel.close();
                result.completeExceptionally(new ConnectException(server + " refused the connection"));
            } else if (connecting.isSuccess()) {
                secure(channel, address, options).whenComplete((secured, failure) -> {
                    if (failure == null) {
                        greet(server, channel, handler, options, result);
                    } else {
                        channel.close();
                        String text = "no TLS connection to " + server + ": " + failure.getMessage();
                        // A busy server has refused nothing.
                        result.completeExceptionally(
                                SocketIo.isHandshakeTimeout(failure)
                                        ? new IOException(text, failure)
                                        : new NoAccess(text, failure));
                    }
                });
            } else {
                result.completeExceptionally(explained(server, options, connecting.cause()));
            }
        });
    }

    private static CompletableFuture<Void> secure(Channel channel, InetSocketAddress address, Options options) {
        ClientTls tls = options.tls();
        return tls == null
                ? CompletableFuture.completedFuture(null)
                : tls.start(channel, address.getHostString(), address.getPort(), options.connectTimeoutMs());
    }

    /** Returns an exception whose type shows the kind of failure, and whose message names the server and the cause. */
    private static IOException explained(String server, Options options, Throwable cause) {
        IOException failure;
        if (cause instanceof ConnectTimeoutException) {
            failure =
                    new SocketTimeoutException(server + " did not reply within " + options.connectTimeoutMs() + " ms");
        } else if (cause instanceof ConnectException) {
            failure = new ConnectException(server + " refused the connection");
        } else {
            failure = new IOException(server + " cannot be reached: " + SocketIo.reason(cause));
        }
        failure.initCause(cause);
        return failure;
    }

    private static void greet(
            String server,
            Channel channel,
            ClientHandler handler,
            Options options,
            CompletableFuture<RespClient> result) {
        RespClient client = new RespClient(handler);
        String[] greeting = greeting(options);
        if (greeting.length == 0) {
            handler.established();
            result.complete(client);
            return;
        }
        CompletableFuture<RespValue> hello = client.send(greeting);
        var timer = channel.eventLoop()
                .schedule(
                        () -> hello.completeExceptionally(new IOException("the server did not reply")),
                        options.connectTimeoutMs(),
                        TimeUnit.MILLISECONDS);
        hello.whenComplete((reply, failure) -> {
            timer.cancel(false);
            if (failure == null && !reply.isError()) {
                handler.established();
                result.complete(client);
            } else {
                channel.close();
                result.completeExceptionally(refusal(options, server, reply, failure));
            }
        });
    }

    /** Returns the first command on a connection; empty for none. */
    private static String[] greeting(Options options) {
        Credentials login = options.credentials();
        if (login == null) {
            return options.protocol() == 2 ? new String[0] : new String[] {"HELLO", "3"};
        }
        return options.protocol() == 2
                ? new String[] {"AUTH", login.user(), login.password()}
                : new String[] {"HELLO", "3", "AUTH", login.user(), login.password()};
    }

    private static IOException refusal(Options options, String server, RespValue reply, Throwable failure) {
        if (reply instanceof RespValue.Error error && error.message().equals(ProtocolSniffer.ONLY_TLS)) {
            return new NoAccess(
                    server + " accepts only TLS connections; name the peer key or the certificate of the CA", null);
        } else if (reply instanceof RespValue.Error error && error.code().equals(WRONG_PORT)) {
            return new ConnectException(server + " replied " + error.message());
        }
        String command = options.protocol() == 2 ? "AUTH" : "HELLO 3";
        String why = failure == null ? reply.errorMessage() : String.valueOf(failure.getMessage());
        String text = command + " to " + server + " failed: " + why;
        return reply instanceof RespValue.Error error && LOGIN_ERRORS.contains(error.code())
                ? new NoAccess(text, null)
                : new IOException(text, failure);
    }

    /**
     * Sends a command. If the future is completed by the caller before the command is written, for example by a
     * time-out, the command is not sent.
     *
     * @param args at least one; the arrays must not be changed afterwards
     * @return the reply; an error reply is a {@link RespValue.Error}, not a failure. Fails with {@link ConnectionLost},
     *     which states whether the command may have been executed, or with {@link TooManyInFlight}
     */
    public CompletableFuture<RespValue> send(byte[]... args) {
        return handler.send(args, null);
    }

    /** Encodes the arguments in UTF-8 and sends the command, see {@link #send(byte[][])}. */
    public CompletableFuture<RespValue> send(String... args) {
        byte[][] bytes = new byte[args.length][];
        for (int i = 0; i < args.length; i++) {
            bytes[i] = args[i].getBytes(StandardCharsets.UTF_8);
        }
        return handler.send(bytes, null);
    }

    /**
     * Like {@link #send(byte[][])}, for a server that cannot know the size of the reply. The connection reads a large bulk string of this
     * reply, or of any later message, only when the heap has room. If there is none in time, the error {@code REPLYDROPPED} takes its place.
     *
     * @param account the same in all calls; counts the reply until its future has completed
     */
    public CompletableFuture<RespValue> sendWithin(Account account, byte[]... args) {
        return handler.send(args, account);
    }

    /** Returns whether the connection is open, as far as this side knows. */
    public boolean isOpen() {
        return handler.isOpen();
    }

    /** Returns the number of commands without a reply. */
    public int inFlight() {
        return handler.inFlight();
    }

    /**
     * Returns the number of replies received since the connection was opened. If it does not grow while commands are in
     * flight, the server hangs.
     */
    public long receivedReplies() {
        return handler.receivedReplies();
    }

    /** Closes the connection without waiting. Commands in flight fail with {@link ConnectionLost}. */
    @Override
    public void close() {
        handler.close();
    }

    /**
     * Settings of a connection.
     *
     * @param connectTimeoutMs milliseconds for connecting and, with protocol 3, for the reply to HELLO
     * @param limits for replies of the server
     * @param protocol 2 or 3; with 3, the client sends HELLO 3 first
     * @param maxInFlight highest number of commands without a reply; further ones are refused
     * @param onPush receives push messages on the connection's event loop; must not block or throw
     * @param onClose called once, on the connection's event loop, after all commands in flight have failed; not called
     *     if {@link #connect} failed
     * @param tls how to connect with TLS; null for plain text
     * @param credentials the user and password to log in with; null for none
     */
    public record Options(
            int connectTimeoutMs,
            RespLimits limits,
            int protocol,
            int maxInFlight,
            Consumer<RespValue.Push> onPush,
            Runnable onClose,
            @Nullable ClientTls tls,
            @Nullable Credentials credentials) {
        /**
         * Time-out 2 s, default limits, protocol 2, 1,024 commands in flight (the default limit of a server), push
         * messages dropped, plain text.
         */
        public static final Options DEFAULT =
                new Options(2_000, RespLimits.DEFAULT, 2, 1024, push -> {}, () -> {}, null, null);

        public Options {
            Objects.requireNonNull(limits);
            Objects.requireNonNull(onPush);
            Objects.requireNonNull(onClose);
            if (connectTimeoutMs < 1 || maxInFlight < 1 || protocol != 2 && protocol != 3) {
                throw new IllegalArgumentException(
                        "need connectTimeoutMs >= 1, maxInFlight >= 1 and protocol 2 or 3: connectTimeoutMs "
                                + connectTimeoutMs + ", maxInFlight " + maxInFlight + ", protocol " + protocol);
            }
        }

        public Options withConnectTimeoutMs(int ms) {
            return new Options(ms, limits, protocol, maxInFlight, onPush, onClose, tls, credentials);
        }

        public Options withLimits(RespLimits other) {
            return new Options(connectTimeoutMs, other, protocol, maxInFlight, onPush, onClose, tls, credentials);
        }

        public Options withProtocol(int version) {
            return new Options(connectTimeoutMs, limits, version, maxInFlight, onPush, onClose, tls, credentials);
        }

        public Options withMaxInFlight(int commands) {
            return new Options(connectTimeoutMs, limits, protocol, commands, onPush, onClose, tls, credentials);
        }

        public Options withOnPush(Consumer<RespValue.Push> receiver) {
            return new Options(connectTimeoutMs, limits, protocol, maxInFlight, receiver, onClose, tls, credentials);
        }

        public Options withOnClose(Runnable listener) {
            return new Options(connectTimeoutMs, limits, protocol, maxInFlight, onPush, listener, tls, credentials);
        }

        public Options withTls(@Nullable ClientTls other) {
            return new Options(connectTimeoutMs, limits, protocol, maxInFlight, onPush, onClose, other, credentials);
        }

        public Options withCredentials(@Nullable Credentials other) {
            return new Options(connectTimeoutMs, limits, protocol, maxInFlight, onPush, onClose, tls, other);
        }
    }

    /** The server is there, but does not accept this client: the certificates of TLS or the password are wrong. */
    public static final class NoAccess extends IOException {
        private static final long serialVersionUID = 1L;

        NoAccess(String text, @Nullable Throwable cause) {
            super(text, cause);
        }
    }

    /** The command was not sent, because {@link Options#maxInFlight} commands have no reply yet. */
    public static final class TooManyInFlight extends IOException {
        private static final long serialVersionUID = 1L;

        TooManyInFlight(int limit) {
            super(limit + " commands have no reply yet; retry after some replies have arrived");
        }
    }
}
