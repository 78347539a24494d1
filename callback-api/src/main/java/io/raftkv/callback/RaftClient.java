package io.raftkv.callback;

import io.netty.channel.EventLoopGroup;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Joins a service at the coordinator: reads and writes its slots, claims its leadership, and receives callbacks about the other
 * members.
 *
 * <pre>{@code
 * try (RaftClient client = new RaftClient(callBack)) {
 *     client.connect(ClientConfig.load(Path.of("clients.xml")));
 *     client.join(0, "127.0.0.1:9000");
 *     client.electLeader(1); // The callbacks claim later epochs, see RaftCallBack.
 *     ...
 * }
 * }</pre>
 *
 * <p>A program may leave out {@link #connect} and {@link #join}. Then the first request connects, and the first {@link #setSlot(int,
 * String)} joins with its index and its text as address. The settings are those of {@link ClientConfig#fromEnvironment}.
 *
 * <p>The client has a session with the coordinator. If the connection breaks, the client connects to another node and continues the
 * session; no event is lost. The session ends when the client is closed, or when the coordinator has received no heartbeat for 2
 * seconds ({@link ClientConfig#sessionTimeoutMs()}). To continue after that, create a new client. {@link ServiceClient} does
 * that by itself, and has elections, locks and live lists.
 *
 * <p>Threads: any. The client has a daemon thread for callbacks, and another one for its event loop unless it uses a shared loop.
 */
public final class RaftClient extends RaftClientImp implements AutoCloseable {
    /** If the coordinator does not reply by then, the session ends by its time-out. */
    private static final int CLOSE_TIMEOUT_MS = 1_000;

    private final RaftCallBack callBack;
    private @Nullable CallbackExecutor callbacks;
    private boolean closed;

    /** Held while a request connects or joins, so that the requests of other threads wait for that. */
    private final Object firstRequest = new Object();
    /** If so, no request connects by itself, also after a failure: it could reach another cluster. */
    private volatile boolean hasCalledConnect;

    private volatile boolean hasJoined;

    /** Creates a client. {@link #connect} or the first request opens its session. */
    public RaftClient(RaftCallBack callBack) {
        this.callBack = Objects.requireNonNull(callBack, "callBack");
    }

    /**
     * Opens the session. Callbacks report events that occur from then on. A session that an earlier request has opened ends.
     *
     * @throws CoordinatorException if there is no session within 10 seconds ({@link ClientConfig#requestTimeoutMs()}). The code is
     *     UNREACHABLE after one second if no node of the coordinator accepts a connection. The client may be connected again after
     *     a failure.
     * @throws IllegalStateException if the client is connected or closed
     */
    public void connect(ClientConfig config) {
        endImplicitSession();
        connect(CoordinatorClient.open(config));
    }

    /**
     * Opens the session on one event loop of a group. See {@link #connect(ClientConfig)}.
     *
     * @param shared NIO loops. The client does not close them.
     */
    public void connect(ClientConfig config, EventLoopGroup shared) {
        endImplicitSession();
        connect(CoordinatorClient.open(config, shared));
    }

    /** Another thread may have sent a request before the program has connected. The settings of the program count. */
    private void endImplicitSession() {
        synchronized (firstRequest) {
            if (hasCalledConnect) {
                return;
            }
            hasCalledConnect = true;
        }
        end();
    }

    @Override
    Link connected() {
        if (!hasCalledConnect) {
            synchronized (firstRequest) {
                if (!hasCalledConnect && linkOrNull() == null) {
                    connect(CoordinatorClient.open(ClientConfig.fromEnvironment()));
                }
            }
        }
        return link();
    }

    @Override
    void slotWritten(int idx, String info) {
        if (hasCalledConnect || hasJoined || !Registration.isAddress(info)) {
            return;
        }
        synchronized (firstRequest) {
            if (!hasJoined) {
                join(idx, info);
            }
        }
    }

    private void connect(CoordinatorClient coordinator) {
        CompletableFuture<Void> opened = begin(coordinator, CallbackExecutor::new);
        try {
            coordinator.await(opened, "SESSION.OPEN");
        } catch (RuntimeException e) {
            end();
            throw e;
        }
    }

    /** Opens the session without blocking. */
    synchronized CompletableFuture<Void> begin(
            CoordinatorClient coordinator, Function<RaftCallBack, CallbackExecutor> executors) {
        if (closed || linkOrNull() != null) {
            coordinator.close();
            throw new IllegalStateException(closed ? "the client is closed" : "the client is connected already");
        }
        CallbackExecutor fresh = executors.apply(callBack);
        CallbackSession session = new CallbackSession(coordinator, fresh, this);
        // A callback may run as soon as the session is open. It must find the client connected.
        link(new Link(coordinator, session));
        callbacks = fresh;
        return session.events().open();
    }

    /**
     * Makes this client a member of the service. The other members receive {@link RaftCallBack#onMemberJoin}. {@link
     * #getCurrentAlive} returns the address until the session ends. Joining again changes index and address. Returns when the
     * change is committed.
     *
     * @param idx not negative. Its meaning, and whether it is unique, is up to the service.
     * @param address where the other members reach this one, 1 to 256 bytes of UTF-8
     */
    public void join(int idx, String address) {
        Registration.check(idx, address);
        Link made = connected();
        made.session().check();
        made.coordinator().execute("MEMBER.JOIN", Long.toString(made.session().id()), Integer.toString(idx), address);
        hasJoined = true;
    }

    /**
     * Ends the session. A member leaves the service at once, or by the session's time-out if the coordinator does not reply within
     * a second. Open requests fail with the code CLOSED. No callback starts after this method has returned. It waits for a running
     * callback, unless a callback calls it.
     */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        end();
    }

    private void end() {
        CallbackExecutor ended;
        synchronized (this) {
            ended = callbacks;
            callbacks = null;
        }
        if (ended == null) {
            return;
        }
        Link made = link();
        made.session()
                .close(CLOSE_TIMEOUT_MS)
                .completeOnTimeout(null, 2 * CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .join();
        made.coordinator().close();
        ended.close();
        synchronized (this) {
            if (!closed) {
                link(null);
            }
        }
    }
}
