package io.raftkv.callback;

import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A session with the coordinator. The client opens it once, and resumes it on every later connection. It sends heartbeats, and
 * passes each event to the callbacks exactly once.
 *
 * <p>Only the coordinator ends a session. Without a connection or without a recent reply to a heartbeat, the session may
 * end unnoticed, and the client reports {@code onConnectionSuspended}. Fences and epochs protect the slots meanwhile.
 *
 * <p>Threads: the client's event loop, except {@link #open}, {@link #id}, {@link #guarded}, {@link #elect} and {@link #close}, which any thread may
 * call.
 */
final class EventSession {
    private static final Logger log = LoggerFactory.getLogger(EventSession.class);

    private static final int HEARTBEATS_PER_TIMEOUT = 5;

    /**
     * After this many heartbeats without a reply the client connects to another node. That leaves enough time before
     * the session expires. A smaller number would not help, because no node replies during an election.
     */
    private static final int MAX_MISSED_HEARTBEATS = 3;

    /**
     * The part of the time-out after which the client warns, counted from the sending of the last heartbeat that has a reply. The
     * coordinator counts from a later moment. The check runs with each heartbeat, so the warning comes at 0.9 at the latest.
     */
    private static final double WARNING_SHARE = 0.7;

    private enum State {
        OPENING,
        OPEN,
        LOST,
        CLOSED
    }

    private final CoordinatorDispatcher dispatcher;
    private final ClientConfig config;
    private final CallbackExecutor callbacks;
    private final RaftClientImp client;
    private final LeaderClaims claims;
    private final EventDecoder events;
    private final CompletableFuture<Void> opened = new CompletableFuture<>();
    private volatile State state = State.OPENING;
    private volatile long id;
    private volatile Leadership leadership = Leadership.UNKNOWN;
    /** The number of the last event that was passed to the callbacks. Repeated events have smaller or equal numbers. */
    private long lastEvent;

    private long openDeadlineNanos;
    /** Whether {@code onConnectionSuspended} was the last report about the connection. */
    private boolean suspended;

    /** When the last heartbeat was sent that the leader of the coordinator has confirmed. */
    private long confirmedNanos = System.nanoTime();
    /** Whether the coordinator can check this session when it executes a write. It can from feature level 4 on. */
    private volatile boolean guardsWrites;

    private int missedHeartbeats;
    private @Nullable ScheduledFuture<?> heartbeat;

    EventSession(
            CoordinatorDispatcher dispatcher, ClientConfig config, CallbackExecutor callbacks, RaftClientImp client) {
        this.dispatcher = dispatcher;
        this.config = config;
        this.callbacks = callbacks;
        this.client = client;
        this.claims = new LeaderClaims(dispatcher, this);
        this.events = new EventDecoder(this, claims, callbacks);
    }

    /** Opens this session. Completes on the loop as soon as the session has a connection. */
    CompletableFuture<Void> open() {
        openDeadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(config.requestTimeoutMs());
        requestOpening("WITHLEADER")
                // Nodes of older releases refuse this option.
                .exceptionallyCompose(failure -> failure instanceof CoordinatorException refusal && refusal.is("ERR")
                        ? requestOpening()
                        : CompletableFuture.failedFuture(failure))
                .thenAccept(this::begin)
                .exceptionally(failure -> {
                    opened.completeExceptionally(failure.getCause() == null ? failure : failure.getCause());
                    return null;
                });
        return opened;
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

    /**
     * Returns the options of {@code SETSLOT}, with one that makes the write fail if this session has ended unnoticed.
     *
     * @throws CoordinatorException if this session is known to have ended
     */
    String[] guarded(String... options) {
        check();
        Stream<String> guard = guardsWrites ? Stream.of("SESSION", Long.toString(id)) : Stream.empty();
        return Stream.concat(Stream.of(options), guard).toArray(String[]::new);
    }

    /** Returns the last leadership that this session received. */
    Leadership leadership() {
        return leadership;
    }

    /** Claims the leadership of the service. */
    void elect(int epoch) {
        dispatcher.engine().run(() -> {
            if (isAlive()) {
                claims.claim(epoch);
            }
        });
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
        end(State.CLOSED);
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
            guardsWrites = true;
            leads(Math.toIntExact(numbers.get(2)), numbers.get(3));
        }
        long restNanos = openDeadlineNanos - System.nanoTime();
        dispatcher.engine().after((int) TimeUnit.NANOSECONDS.toMillis(restNanos), this::expireOpening);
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
        return sendAsHeartbeat(
                connection, "SESSION.RESUME", config.service(), Long.toString(id), Long.toString(lastEvent));
    }

    private CompletableFuture<RespValue> sendAsHeartbeat(RespClient connection, String... command) {
        long sentNanos = System.nanoTime();
        return connection.send(command).thenApply(reply -> {
            if (!reply.isError() && sentNanos - confirmedNanos > 0) {
                confirmedNanos = sentNanos;
            }
            return reply;
        });
    }

    /** This session has a connection. */
    void resumed() {
        missedHeartbeats = 0;
        if (state == State.OPENING) {
            state = State.OPEN;
            long periodMs = Math.max(1, config.sessionTimeoutMs() / HEARTBEATS_PER_TIMEOUT);
            // Not at a fixed rate: after a pause of this process, several heartbeats would be due at once.
            heartbeat = dispatcher
                    .engine()
                    .loop()
                    .scheduleWithFixedDelay(this::sendHeartbeat, periodMs, periodMs, TimeUnit.MILLISECONDS);
            log.info("opened session {} of service {}", id, config.service());
            opened.complete(null);
        }
        sendHeartbeat();
    }

    /** Reports to the callbacks if this session has come into danger, or is safe again. */
    void reportConnection() {
        long silentMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - confirmedNanos);
        boolean isInDanger =
                dispatcher.connection().client() == null || silentMs > WARNING_SHARE * config.sessionTimeoutMs();
        if (state != State.OPEN || isInDanger == suspended) {
            return;
        }
        suspended = isInDanger;
        if (isInDanger) {
            callbacks.postWarning(RaftCallBack::onConnectionSuspended);
        } else {
            callbacks.postNotice(RaftCallBack::onConnectionResumed);
        }
    }

    private void sendHeartbeat() {
        reportConnection();
        RespClient connection = dispatcher.connection().client();
        if (connection == null) {
            return;
        }
        if (missedHeartbeats >= MAX_MISSED_HEARTBEATS) {
            dispatcher.connection().drop(connection, "no reply to " + missedHeartbeats + " heartbeats");
            return;
        }
        missedHeartbeats++;
        sendAsHeartbeat(connection, "SESSION.PING", Long.toString(id), Long.toString(lastEvent))
                .whenComplete((reply, failure) -> heartbeatReplied(connection, reply));
    }

    private void heartbeatReplied(RespClient connection, @Nullable RespValue reply) {
        if (reply == null || dispatcher.connection().client() != connection) {
            return;
        }
        missedHeartbeats = 0;
        if (!(reply instanceof RespValue.Error error)) {
            dispatcher.connection().succeeded();
            reportConnection();
        } else if (error.code().equals(CoordinatorException.SESSION_EXPIRED)) {
            lose(error.message());
        } else {
            dispatcher.connection().drop(connection, error.message());
        }
    }

    /** Handles a push message. */
    void pushed(RespValue.Push push) {
        try {
            List<RespValue> items = push.items();
            if (!items.get(0).asText().equals("event") || items.get(1).asLong() <= lastEvent) {
                return;
            }
            if (callbacks.isFull()) {
                lose(CallbackExecutor.MAX_WAITING + " events wait for the callbacks; make the callbacks faster");
                return;
            }
            lastEvent = items.get(1).asLong();
            events.handle(items.get(2).asText(), items.subList(3, items.size()));
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            lose("the coordinator sent an unexpected event: " + push);
        }
    }

    /**
     * Updates the known leadership.
     *
     * @param session the leader; 0 if there is none
     */
    void leads(int epoch, long session) {
        leadership = leadership.updated(epoch, session);
    }

    /** Reports the result of the oldest claim. */
    void elected(int epoch, boolean won) {
        callbacks.postNotice(
                won ? user -> user.onBecomeLeader(client, epoch) : user -> user.onSelectLeaderFailed(client));
    }

    /** Handles the end of this session by the coordinator or by an error. */
    void lose(@Nullable String why) {
        if (state != State.OPENING && state != State.OPEN) {
            return;
        }
        String text = why == null ? "the session has ended" : why;
        log.warn("lost session {} of service {}: {}; connect a new client", id, config.service(), text);
        end(State.LOST);
        opened.completeExceptionally(new CoordinatorException(CoordinatorException.SESSION_EXPIRED, text, false));
        callbacks.postLast(user -> user.onSessionLost(text));
    }

    private boolean isAlive() {
        return id != 0 && (state == State.OPENING || state == State.OPEN);
    }

    private void end(State last) {
        state = last;
        if (leadership.session() == id) {
            leads(leadership.epoch(), 0);
        }
        dispatcher.connection().unbind();
        claims.end();
        if (heartbeat != null) {
            heartbeat.cancel(false);
        }
    }
}
