package io.raftkv.callback;

import io.raftkv.client.ClientRequest;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One request to the coordinator. Every attempt uses the connection that the client has at that time. A write keeps its number over
 * all attempts.
 *
 * <p>Threads: the client's loop.
 */
final class CoordinatorRequest extends ClientRequest {
    private final CoordinatorDispatcher dispatcher;
    /** Taken for the first attempt; 0 before. Reads take numbers too, because numbers bound the requests in flight. */
    private long number;

    private @Nullable RespClient connection;
    private long sentNanos;
    /** The code of the last refusal; TIMEOUT if the last attempt had no reply. */
    private String lastCode = CoordinatorException.TIMEOUT;

    CoordinatorRequest(CoordinatorDispatcher dispatcher, int timeoutMs, String... args) {
        super(dispatcher.engine(), encode(args), CoordinatorCommands.isWrite(args[0]), timeoutMs);
        this.dispatcher = dispatcher;
    }

    private static byte[][] encode(String[] args) {
        byte[][] words = new byte[args.length][];
        for (int i = 0; i < args.length; i++) {
            words[i] = args[i].getBytes(StandardCharsets.UTF_8);
        }
        return words;
    }

    @Override
    protected void attempt() {
        dispatcher.connection().send(this);
    }

    /** Sends this request over a connection. A new request may have to wait for a number, and is attempted again then. */
    void connected(RespClient to, HostPort node) {
        if (number == 0) {
            number = dispatcher.takeNumber(this);
            if (number == 0) {
                return;
            }
        }
        connection = to;
        sentNanos = dispatcher.engine().nowNanos();
        send(to, node, isWrite ? dispatcher.encode(number, args) : args);
    }

    @Override
    protected void refused(RespValue.Error error, HostPort from) {
        String reason = from + ": " + error.message();
        switch (error.code()) {
            case CoordinatorException.TIMEOUT -> {
                dropConnection(error.message());
                outcomeUnknown(error.code(), reason);
            }
            case CoordinatorException.NO_LEADER -> {
                // Another node may be a member, or on the right side of a partition.
                dropConnection(error.message());
                retryLater(reason);
            }
            case CoordinatorException.BUSY, CoordinatorException.LOADING -> retryLater(reason);
            default -> {
                dispatcher.connection().succeeded();
                fail(CoordinatorException.of(error));
                return;
            }
        }
        lastCode = error.code();
    }

    /** A node waits for a leader for longer than many deadlines. */
    @Override
    protected void refusedLate(RespValue.Error error) {
        if (error.code().equals(CoordinatorException.NO_LEADER) || error.code().equals(CoordinatorException.TIMEOUT)) {
            dropConnection(error.message());
        }
    }

    @Override
    protected void connectionLost(HostPort to) {
        lastCode = CoordinatorException.TIMEOUT;
    }

    private void dropConnection(String why) {
        if (connection != null) {
            dispatcher.connection().drop(connection, why);
        }
    }

    /** The coordinator recognizes a repeated write by its number. */
    @Override
    protected boolean isRepeatable() {
        return true;
    }

    @Override
    protected void check(long nowNanos) {
        super.check(nowNanos);
        if (restOfAttemptMs(nowNanos) <= 0) {
            dropIfSilent();
        }
    }

    private int restOfAttemptMs(long nowNanos) {
        return (int) Math.max(0, dispatcher.attemptTimeoutMs() - TimeUnit.NANOSECONDS.toMillis(nowNanos - sentNanos));
    }

    private void dropIfSilent() {
        if (isInFlight()) {
            dropConnection("no reply within " + dispatcher.attemptTimeoutMs() + " ms");
        }
    }

    @Override
    protected void expired() {
        String text = noReply(dispatcher.connection().lastFailure());
        if (dispatcher.connection().hasConnected()) {
            fail(mayHaveHappened() ? CoordinatorException.TIMEOUT : lastCode, text);
        } else {
            fail(exception(CoordinatorException.UNREACHABLE, text, false));
        }
    }

    @Override
    protected void ended(@Nullable RespValue reply) {
        if (reply != null) {
            dispatcher.connection().succeeded();
        } else if (isInFlight()) {
            // Otherwise a client whose deadlines are all shorter than an attempt would never leave a frozen node.
            dispatcher.engine().after(restOfAttemptMs(dispatcher.engine().nowNanos()), this::dropIfSilent);
        }
        if (number != 0) {
            dispatcher.freeNumber(number);
        }
    }

    @Override
    protected RuntimeException exception(String code, String text, boolean mayHaveHappened) {
        return new CoordinatorException(code, text, mayHaveHappened);
    }
}
