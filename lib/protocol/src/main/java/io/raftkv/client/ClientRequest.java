package io.raftkv.client;

import io.raftkv.config.HostPort;
import io.raftkv.resp.ConnectionLost;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One request with all its attempts, from the first attempt to the reply or the deadline. The next attempt begins when the last one
 * has failed.
 *
 * <p>A subclass chooses the server of each attempt, and decides what an error reply means. A write of unknown outcome is only
 * repeated if {@link #isRepeatable} allows it.
 *
 * <p>Threads: the engine's event loop. Any thread may cancel {@link #result}: no further attempt follows then.
 */
public abstract class ClientRequest implements Runnable {
    /** The time limit of a request that is repeated until it has a reply. */
    public static final int NO_DEADLINE = 0;

    protected final byte[][] args;
    /** Whether the command may change data. */
    protected final boolean isWrite;

    private final RequestEngine engine;
    private final int serial;
    private final int timeoutMs;
    private final long deadlineNanos;
    private final CompletableFuture<RespValue> result = new CompletableFuture<>();

    /** The server of the last attempt that was sent. */
    private @Nullable HostPort server;
    /** Whether the last attempt has no reply yet. */
    private boolean inFlight;
    /** Whether the outcome of an earlier attempt is unknown. */
    private boolean outcomeUnknown;
    /** Whether an attempt may have changed data before its error reply. */
    private boolean mayHaveEffect;

    private int failures;
    private @Nullable String lastFailure;

    /**
     * @param args the command and its arguments; must not be changed any more
     * @param isWrite whether the command may change data
     * @param timeoutMs for all attempts together, or {@link #NO_DEADLINE}
     */
    protected ClientRequest(RequestEngine engine, byte[][] args, boolean isWrite, int timeoutMs) {
        this.engine = engine;
        this.serial = engine.nextSerial();
        this.args = args;
        this.isWrite = isWrite;
        this.timeoutMs = timeoutMs;
        this.deadlineNanos = engine.nowNanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    }

    /** Chooses a server, and calls {@link #send} or {@link #retryLater}, now or later. */
    protected abstract void attempt();

    /** Handles an error reply: retries, or ends this request. */
    protected abstract void refused(RespValue.Error error, HostPort from);

    /** The connection to a server broke before its reply came. A retry or a failure follows. */
    protected abstract void connectionLost(HostPort to);

    /** Returns whether another attempt is safe if the outcome of an earlier one is unknown. */
    protected abstract boolean isRepeatable();

    /** Creates an exception of the client's own type. */
    protected abstract RuntimeException exception(String code, String text, boolean mayHaveHappened);

    /**
     * This request has ended, in any way. Runs once, before the result completes.
     *
     * @param reply null without a reply
     */
    protected abstract void ended(@Nullable RespValue reply);

    /** Returns the future result. It completes on the loop, with a reply or an {@link #exception}. */
    public final CompletableFuture<RespValue> result() {
        return result;
    }

    /** Returns whether this request has a result, or was cancelled. */
    public final boolean isEnded() {
        return result.isDone();
    }

    final int timeoutMs() {
        return timeoutMs;
    }

    /** Starts the next attempt. */
    @Override
    public final void run() {
        if (result.isDone()) {
            leave(null);
        } else if (!engine.isClosed()) {
            engine.checkDeadlines();
            attempt();
        }
    }

    /** Sends this attempt. */
    protected final void send(RespClient connection, HostPort to, byte[][] words) {
        server = to;
        inFlight = true;
        connection.send(words).whenComplete((reply, failure) -> replied(to, reply, failure));
    }

    private void replied(HostPort from, @Nullable RespValue reply, @Nullable Throwable failure) {
        inFlight = false;
        if (result.isDone()) {
            if (reply instanceof RespValue.Error error) {
                refusedLate(error);
            }
            return;
        }
        if (reply instanceof RespValue.Error error) {
            refused(error, from);
        } else if (reply != null) {
            received(reply);
        } else {
            connectionLost(from);
            boolean wasSent = failure instanceof ConnectionLost lost
                    ? lost.sent()
                    : !(failure instanceof RespClient.TooManyInFlight);
            String reason = from + ": " + (failure == null ? "no reply" : failure.getMessage());
            if (wasSent) {
                outcomeUnknown("CONNECTIONLOST", reason);
            } else {
                retryLater(reason);
            }
        }
    }

    /** Handles an error reply that has arrived after the end of this request. It may still say something about its server. */
    protected void refusedLate(RespValue.Error error) {}

    /** Handles a reply that is no error. */
    protected void received(RespValue reply) {
        complete(reply);
    }

    /** Repeats this request if that is safe, or else ends it. The last attempt may have been executed. */
    protected final void outcomeUnknown(String code, String reason) {
        outcomeUnknown = true;
        if (isRepeatable()) {
            retryLater(reason);
        } else {
            fail(code, reason);
        }
    }

    /** Notes that the last attempt may have changed data before its error reply. A later failure of this request states that. */
    protected final void notePossibleEffect() {
        mayHaveEffect = true;
    }

    /** Starts another attempt after a pause. The last attempt was not executed, or may be repeated. */
    protected void retryLater(String reason) {
        lastFailure = reason;
        engine.retry(this, failures++);
    }

    /** Checks the time limits. Runs every few milliseconds. */
    protected void check(long nowNanos) {
        if (result.isDone()) {
            leave(null);
        } else if (timeoutMs != NO_DEADLINE && nowNanos - deadlineNanos >= 0) {
            expired();
        }
    }

    /** Ends this request at its deadline. */
    protected void expired() {
        fail("TIMEOUT", noReply("no attempt was made"));
    }

    /** Returns the error text for the deadline. */
    protected final String noReply(String whyNotSent) {
        String last = inFlight ? server + " did not reply" : lastFailure == null ? whyNotSent : lastFailure;
        return "no reply to " + this + " within " + timeoutMs + " ms; last attempt: " + last;
    }

    /** Returns whether this request is a write that may have been executed, or may still be. */
    protected final boolean mayHaveHappened() {
        return isWrite && (inFlight || outcomeUnknown);
    }

    protected final boolean isInFlight() {
        return inFlight;
    }

    /** Ends this request with a reply. */
    protected final void complete(RespValue reply) {
        if (leave(reply)) {
            result.complete(reply);
        }
    }

    /** Ends this request with an error text that also says whether the write may take effect. */
    protected final void fail(String code, String text) {
        boolean mayHaveHappened = mayHaveHappened() || mayHaveEffect;
        String effect =
                !isWrite ? "" : mayHaveHappened ? "; the write may still take effect" : "; the write was not executed";
        fail(exception(code, text + effect, mayHaveHappened));
    }

    /** Ends this request with a failure. */
    public final void fail(RuntimeException failure) {
        if (leave(null)) {
            result.completeExceptionally(failure);
        }
    }

    final void failClosed() {
        fail("CLOSED", "the client was closed");
    }

    /** Ends this request before its start. */
    final CompletableFuture<RespValue> refuse(String code, String text) {
        result.completeExceptionally(exception(code, text, false));
        return result;
    }

    private boolean leave(@Nullable RespValue reply) {
        boolean first = engine.remove(this);
        if (first) {
            ended(reply);
        }
        return first;
    }

    /** Gives the open requests the same order in each run of a simulation. */
    @Override
    public int hashCode() {
        return serial;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other;
    }

    /** Returns the name of the command. */
    @Override
    public String toString() {
        return new String(args[0], StandardCharsets.UTF_8);
    }
}
