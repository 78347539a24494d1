package io.raftkv.callback;

import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A session with the coordinator. The client opens it once, and resumes it on every later connection. It sends heartbeats, and
 * passes each event to its listener exactly once.
 *
 * <p>Only the coordinator ends a session. Without a connection or without a recent reply to a heartbeat, the session may
 * end unnoticed. Its {@link Lease} says how long it is certain to exist.
 *
 * <p>Threads: the client's event loop, except {@link #open}, {@link #id}, {@link #lease}, {@link #hasEnded}, {@link #check} and {@link
 * #close}, which any thread may call.
 */
final class EventSession implements HeartbeatSender.Session {
    private static final Logger log = LoggerFactory.getLogger(EventSession.class);

    private enum State {
        OPENING,
        OPEN,
        LOST,
        CLOSED
    }

    /** Follows a session. Threads: the client's event loop. */
    interface Listener {
        /** The session has an id. Only clusters of feature level 4 or above report the leadership, and make this call. */
        default void began(int epoch, long leader) {}

        /**
         * Handles an event.
         *
         * @throws IllegalArgumentException or IndexOutOfBoundsException if the event has an unexpected form
         */
        void event(long seq, String kind, List<RespValue> args);

        /** The open session has a new connection or none, or a heartbeat is due or confirmed. */
        void connectionChanged(boolean isConnected);

        /** @param whyLost null if the client has closed the session */
        void ended(@Nullable String whyLost);
    }

    private final CoordinatorDispatcher dispatcher;
    private final ClientConfig config;
    private final boolean keepsLists;
    private final Listener listener;
    private final Lease lease;
    private final Set<String> lists = new TreeSet<>();
    private final CompletableFuture<Void> opened = new CompletableFuture<>();
    private volatile State state = State.OPENING;
    private volatile long id;
    /** The number of the last event that was passed to the listener. Repeated events have smaller or equal numbers. */
    private long lastEvent;

    private long openDeadlineNanos;
    private @Nullable HeartbeatSender heartbeats;

    /** @param keepsLists whether the client reads its lists again if it has missed events. Otherwise the session is lost then. */
    EventSession(CoordinatorDispatcher dispatcher, ClientConfig config, boolean keepsLists, Listener listener) {
        this.dispatcher = dispatcher;
        this.config = config;
        this.keepsLists = keepsLists;
        this.listener = listener;
        this.lease = new Lease(dispatcher.engine()::nowNanos, config.sessionTimeoutMs());
    }

    /** Opens this session. Completes on the loop as soon as the session has a connection. */
    CompletableFuture<Void> open() {
        openDeadlineNanos = dispatcher.engine().nowNanos() + TimeUnit.MILLISECONDS.toNanos(config.requestTimeoutMs());
        requestId();
        return opened;
    }

    private void requestId() {
        requestOpening(keepsLists ? "LISTS" : "WITHLEADER")
                // Nodes of older releases refuse these options.
                .exceptionallyCompose(failure -> CoordinatorException.has(failure, "ERR")
                        ? requestOpening()
                        : CompletableFuture.failedFuture(failure))
                .thenAccept(this::begin)
                .exceptionally(failure -> {
                    opened.completeExceptionally(failure.getCause() == null ? failure : failure.getCause());
                    return null;
                });
    }

    private CompletableFuture<RespValue> requestOpening(String... options) {
        List<String> command =
                new ArrayList<>(List.of("SESSION.OPEN", config.service(), Integer.toString(config.sessionTimeoutMs())));
        command.addAll(List.of(options));
        return dispatcher.submit(config.requestTimeoutMs(), command.toArray(String[]::new));
    }

    /** Returns the id that the coordinator gave to this session; 0 before it is open. */
    long id() {
        return id;
    }

    Lease lease() {
        return lease;
    }

    boolean hasEnded() {
        return state == State.LOST || state == State.CLOSED;
    }

    /** Throws an exception if this session is not open. */
    void check() {
        if (state == State.LOST) {
            throw new CoordinatorException(
                    CoordinatorException.SESSION_EXPIRED, "session " + id + " has ended; connect a new client", false);
        } else if (state == State.CLOSED) {
            throw new CoordinatorException(CoordinatorException.CLOSED, "session " + id + " was closed", false);
        } else if (id == 0) {
            throw new IllegalStateException("the session is not open yet; wait for connect to return");
        }
    }

    /** Ends this session, also at the coordinator if a node replies within {@code timeoutMs}. The future never fails. */
    CompletableFuture<?> close(int timeoutMs) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (!dispatcher.engine().run(() -> close(timeoutMs, done))) {
            done.complete(null);
        }
        return done;
    }

    private void close(int timeoutMs, CompletableFuture<Void> done) {
        // The coordinator may still have a session that this client has given up, with its leadership.
        boolean mayExist = id != 0 && state != State.CLOSED;
        end(State.CLOSED, null);
        opened.completeExceptionally(
                new CoordinatorException(CoordinatorException.CLOSED, "the client was closed", false));
        if (!mayExist) {
            done.complete(null);
            return;
        }
        dispatcher.submit(timeoutMs, "SESSION.CLOSE", Long.toString(id)).whenComplete((ok, failure) -> {
            log.debug("closed session {}: {}", id, failure == null ? ok : failure.getMessage());
            done.complete(null);
        });
    }

    private void begin(RespValue reply) {
        if (state != State.OPENING) {
            return;
        }
        List<Long> numbers = CoordinatorClient.read(reply, items -> items.asList(RespValue::asLong));
        id = numbers.get(0);
        lastEvent = numbers.get(1);
        if (numbers.size() >= 4) {
            listener.began(Math.toIntExact(numbers.get(2)), numbers.get(3));
        } else if (keepsLists) {
            throw new CoordinatorException(
                    CoordinatorException.REFUSED,
                    "this client needs a cluster of feature level " + Feature.SERVICES.level()
                            + "; finish the upgrade first, see: raftkv ctl upgrade",
                    false);
        }
        long restNanos = openDeadlineNanos - dispatcher.engine().nowNanos();
        dispatcher.engine().after((int) TimeUnit.NANOSECONDS.toMillis(restNanos), this::expireOpening);
        heartbeats = new HeartbeatSender(dispatcher, config.sessionTimeoutMs(), this);
        // If the request was retried, the connection may have changed since the session was opened.
        dispatcher.connection().bind(this);
    }

    private void expireOpening() {
        String why = "the session got no connection within " + config.requestTimeoutMs() + " ms; last failure: "
                + dispatcher.connection().lastFailure();
        opened.completeExceptionally(new CoordinatorException(CoordinatorException.TIMEOUT, why, true));
    }

    /** Asks a node to send this session's events over a connection. {@link #resumed} follows. */
    CompletableFuture<RespValue> resume(RespClient connection) {
        List<String> command = new ArrayList<>(
                List.of("SESSION.RESUME", config.service(), Long.toString(id), Long.toString(lastEvent)));
        if (keepsLists) {
            command.add("LISTS");
            command.addAll(lists);
        }
        return sendAsHeartbeat(connection, command.toArray(String[]::new));
    }

    /** Asks for the events of a list on each later connection. {@code SESSION.WATCH} does so on the present one. */
    void watch(String list) {
        lists.add(list);
    }

    private CompletableFuture<RespValue> sendAsHeartbeat(RespClient connection, String... command) {
        long sentNanos = dispatcher.engine().nowNanos();
        return connection.send(command).thenApply(reply -> {
            if (!reply.isError()) {
                lease.confirm(sentNanos);
            }
            return reply;
        });
    }

    @Override
    public CompletableFuture<RespValue> ping(RespClient connection) {
        return sendAsHeartbeat(connection, "SESSION.PING", Long.toString(id), Long.toString(lastEvent));
    }

    /** This session has a connection. */
    void resumed(RespClient connection) {
        if (heartbeats == null) {
            return;
        }
        heartbeats.resumed(connection);
        if (state == State.OPENING) {
            state = State.OPEN;
            log.info("opened session {} of service {}", id, config.service());
            opened.complete(null);
        }
        reportConnection();
    }

    /** Lets the listener check the connection and the lease. */
    @Override
    public void reportConnection() {
        if (state == State.OPEN) {
            listener.connectionChanged(dispatcher.connection().client() != null);
        }
    }

    /** A session may end before a slow node has returned its id. It has had no effect then, and another one takes its place. */
    @Override
    public void expired(String why) {
        if (opened.isDone()) {
            lose(why);
        } else {
            unbind();
            requestId();
        }
    }

    private void unbind() {
        dispatcher.connection().unbind();
        if (heartbeats != null) {
            heartbeats.stop();
            heartbeats = null;
        }
    }

    /** Handles a push message. */
    void pushed(RespValue.Push push) {
        try {
            List<RespValue> items = push.items();
            if (!items.get(0).asText().equals("event") || items.get(1).asLong() <= lastEvent) {
                return;
            }
            lastEvent = items.get(1).asLong();
            listener.event(lastEvent, items.get(2).asText(), items.subList(3, items.size()));
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            lose("the coordinator sent an unexpected event: " + push);
        }
    }

    /** Handles the end of this session by the coordinator or by an error. */
    void lose(@Nullable String why) {
        if (hasEnded()) {
            return;
        }
        String text = why == null ? "the session has ended" : why;
        log.warn("lost session {} of service {}: {}", id, config.service(), text);
        end(State.LOST, text);
        opened.completeExceptionally(new CoordinatorException(CoordinatorException.SESSION_EXPIRED, text, false));
    }

    private void end(State last, @Nullable String whyLost) {
        boolean hadEnded = hasEnded();
        lease.end();
        state = last;
        if (hadEnded) {
            return;
        }
        unbind();
        listener.ended(whyLost);
    }
}
