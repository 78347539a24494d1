package io.raftkv.callback;

import io.raftkv.client.ClientRequest;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins and ends periods for the holders of roles. A period that begins unnoticed would pass without its run. So these requests have no
 * deadline until the client is closed, and they outlive its session.
 *
 * <p>Threads: any. The futures complete on the client's event loop, which also owns the fields.
 */
final class PeriodRequests implements SessionKeeper.Dependent {
    private static final Logger log = LoggerFactory.getLogger(PeriodRequests.class);

    private static final int MAX_DAYS = 36_500;

    /**
     * The present period of a job.
     *
     * @param token of the holder that has asked
     * @param isNew whether that request has begun it
     * @param beginMs identifies it
     * @param isOpen whether it can still be marked as done, or given back. Never below feature level 6
     */
    record Period(String name, long token, boolean isNew, long restMs, long beginMs, boolean isOpen) {
        static Period of(String name, long token, RespValue reply) {
            List<RespValue> row = reply.asRow(2);
            boolean isOpen = row.size() >= 4 && row.get(3).asLong() == 0;
            return new Period(
                    name,
                    token,
                    row.get(0).asLong() != 0,
                    row.get(1).asLong(),
                    isOpen ? row.get(2).asLong() : 0,
                    isOpen);
        }
    }

    private final CoordinatorClient coordinator;
    private final SessionKeeper keeper;
    private final List<CompletableFuture<RespValue>> open = new ArrayList<>();
    private boolean isStopped;

    PeriodRequests(CoordinatorClient coordinator, SessionKeeper keeper) {
        this.coordinator = coordinator;
        this.keeper = keeper;
    }

    static long checkedMs(Duration period) {
        if (period.compareTo(Duration.ofMillis(1)) < 0 || period.toDays() > MAX_DAYS) {
            throw new IllegalArgumentException("the period is " + period + "; allowed: 1 ms to 100 years");
        }
        return period.toMillis();
    }

    /** Begins a period that ends at a multiple of its length. */
    CompletableFuture<Period> beginAligned(String name, long ms, Unfinished unfinished, long token) {
        return switch (unfinished) {
            case REPEAT -> begin(name, token, ms, "REPEAT", token, "ALIGNED");
            case SKIP ->
                orWithoutMarks(
                        begin(name, token, ms, "ONCE", token, "ALIGNED"), () -> begin(name, token, ms, "ALIGNED"));
        };
    }

    /** Begins a period if the last one has had its whole length. {@code ms} may be 0. */
    CompletableFuture<Period> beginWhole(String name, long ms, long token) {
        return orWithoutMarks(
                begin(name, token, ms, "WHOLE", token), () -> ms == 0 ? empty(name, token) : begin(name, token, ms));
    }

    /** Begins a period in the place of the open one of this token. Changes nothing below feature level 6. */
    CompletableFuture<Period> replace(String name, Duration length, long token) {
        long ms = length.toMillis() <= 0 ? 1 : checkedMs(length);
        return orWithoutMarks(begin(name, token, ms, "REPEAT", token), () -> empty(name, token));
    }

    private static CompletableFuture<Period> empty(String name, long token) {
        return CompletableFuture.completedFuture(new Period(name, token, true, 0, 0, false));
    }

    private CompletableFuture<Period> begin(String name, long token, Object... args) {
        return send("PERIOD.BEGIN", name, args)
                .thenApply(reply -> CoordinatorClient.read(reply, row -> Period.of(name, token, row)));
    }

    /** A node of release 0.4 replies ERR to a token, and a later one REFUSED until the upgrade is finished. */
    private static CompletableFuture<Period> orWithoutMarks(
            CompletableFuture<Period> request, Supplier<CompletableFuture<Period>> older) {
        return request.exceptionallyCompose(failure -> CoordinatorException.has(failure, "ERR")
                        || CoordinatorException.has(failure, CoordinatorException.REFUSED)
                                && String.valueOf(failure.getMessage()).contains("needs feature level")
                ? older.get()
                : request);
    }

    /** Marks a period as done. The future has whether the coordinator has replied, and never fails. */
    CompletableFuture<Boolean> finish(Period period) {
        return end(period, "DONE");
    }

    /** Gives back a period whose work has not started, so that it can begin again. See {@link #finish}. */
    CompletableFuture<Boolean> giveBack(Period period) {
        return end(period, "UNUSED");
    }

    private CompletableFuture<Boolean> end(Period period, String mark) {
        if (!period.isOpen) {
            return CompletableFuture.completedFuture(false);
        }
        return send("PERIOD.END", period.name, period.beginMs, period.token, mark)
                .handle((reply, failure) -> {
                    if (failure != null) {
                        log.warn(
                                "cannot mark the period of the job {} as {}: {}",
                                period.name,
                                mark,
                                RespClient.causeOf(failure).getMessage());
                    }
                    return failure == null;
                });
    }

    private CompletableFuture<RespValue> send(String command, String name, Object... more) {
        String[] args = Stream.concat(
                        Stream.of(command, keeper.service(), name),
                        Stream.of(more).map(String::valueOf))
                .toArray(String[]::new);
        return keeper.onLoop(() -> {
            CompletableFuture<RespValue> request = coordinator.requests().submit(ClientRequest.NO_DEADLINE, args);
            CompletableFuture<RespValue> reply = request.copy();
            open.add(reply);
            if (isStopped) {
                limit(reply);
            }
            return reply.whenComplete((result, failure) -> {
                open.removeIf(CompletableFuture::isDone);
                request.cancel(false);
            });
        });
    }

    private void limit(CompletableFuture<RespValue> reply) {
        keeper.onLoop(() -> keeper.atMost(reply))
                .whenComplete((nothing, loopHasEnded) -> reply.completeExceptionally(SessionKeeper.clientClosed()));
    }

    @Override
    public CompletableFuture<?> stop() {
        isStopped = true;
        List.copyOf(open).forEach(this::limit);
        return CompletableFuture.completedFuture(null);
    }
}
