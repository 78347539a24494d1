package io.raftkv.callback;

import io.raftkv.client.ClientRequest;
import io.raftkv.resp.RespValue;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the claims of one session to lead its service. The next claim is sent after the reply to the last one, so that the results
 * arrive in the order of the claims. Claims have no deadline: each one ends with a result or with the session.
 *
 * <p>Threads: the client's event loop.
 */
final class LeaderClaims {
    private static final Logger log = LoggerFactory.getLogger(LeaderClaims.class);

    private final CoordinatorDispatcher dispatcher;
    private final EventSession session;
    private final CallbackSession results;
    private final Deque<Integer> claims = new ArrayDeque<>();
    /** The epoch of the last claim that was sent. */
    private int epoch;
    /** The claim without a reply; null if there is none. */
    private @Nullable CompletableFuture<RespValue> request;

    LeaderClaims(CoordinatorDispatcher dispatcher, EventSession session, CallbackSession results) {
        this.results = results;
        this.dispatcher = dispatcher;
        this.session = session;
    }

    void claim(int wanted) {
        claims.add(wanted);
        sendNext();
    }

    /** Withdraws all claims, because the session has ended. */
    void end() {
        claims.clear();
        CompletableFuture<RespValue> current = request;
        request = null;
        if (current != null) {
            current.cancel(false);
        }
    }

    /**
     * Another client has won a larger epoch. If this event overtakes the reply to the claim that won {@code deposedEpoch}, the
     * victory is reported first.
     */
    void deposed(int deposedEpoch) {
        CompletableFuture<RespValue> current = request;
        if (current != null && epoch == deposedEpoch) {
            request = null;
            results.leads(epoch, session.id());
            results.elected(epoch, true);
            current.cancel(false);
            sendNext();
        }
    }

    private void sendNext() {
        Integer wanted = request == null ? claims.poll() : null;
        if (wanted != null) {
            epoch = wanted;
            CompletableFuture<RespValue> current = dispatcher.submit(
                    ClientRequest.NO_DEADLINE, "ELECT", Long.toString(session.id()), Integer.toString(wanted));
            request = current;
            current.whenComplete((reply, failure) -> replied(current, reply, failure));
        }
    }

    private void replied(CompletableFuture<RespValue> of, @Nullable RespValue reply, @Nullable Throwable failure) {
        if (request != of) {
            return;
        }
        request = null;
        if (failure instanceof CoordinatorException e && e.is(CoordinatorException.SESSION_EXPIRED)) {
            session.lose(e.getMessage());
        } else if (failure instanceof CoordinatorException e && e.is(CoordinatorException.CLOSED)) {
            log.debug("the client was closed before the reply to the claim of epoch {}", epoch);
        } else {
            results.elected(epoch, won(reply, failure));
            sendNext();
        }
    }

    private boolean won(@Nullable RespValue reply, @Nullable Throwable failure) {
        try {
            if (reply != null) {
                Result result = CoordinatorClient.read(reply, Result::of);
                results.leads(result.epoch, result.leader);
                return result.won;
            }
            log.warn(
                    "the coordinator refused the claim of epoch {}: {}",
                    epoch,
                    failure == null ? "" : failure.getMessage());
        } catch (CoordinatorException e) {
            log.warn("unexpected reply to the claim of epoch {}; it counts as lost", epoch, e);
        }
        return false;
    }

    private record Result(boolean won, int epoch, long leader) {
        static Result of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new Result(
                    row.get(0).asLong() == 1, row.get(1).asInt(), row.get(2).asLong());
        }
    }
}
