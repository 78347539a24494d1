package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The blocking requests of a {@link ServiceAdmin}. They throw a {@link ServiceException}. Threads: any but the loop. */
final class AdminCalls {
    private final ClientCore core;

    AdminCalls(ClientCore core) {
        this.core = core;
    }

    /** Asks each address of the client once, and each address that the replies name. */
    Survey survey() {
        Map<HostPort, Report> reports = new LinkedHashMap<>();
        Map<HostPort, String> failures = new LinkedHashMap<>();
        while (true) {
            Roster roster = known(LeaderSearch::roster).orElse(null);
            // The candidates include a leader that is being removed. They may be newer than the roster.
            Set<HostPort> left = known(LeaderSearch::candidates).orElseThrow();
            left.addAll(roster == null ? Set.of() : roster.addresses());
            left.removeIf(address -> reports.containsKey(address) || failures.containsKey(address));
            if (left.isEmpty()) {
                return new Survey(roster, core.seeds(), reports, failures);
            }
            Map<HostPort, CompletableFuture<Report>> replies = new LinkedHashMap<>();
            left.forEach(
                    address -> replies.put(address, onLoop(() -> core.search().ask(address))));
            replies.forEach((address, reply) -> get(reply.handle((report, failure) ->
                    failure == null ? reports.put(address, report) : failures.put(address, Links.reason(failure)))));
        }
    }

    /** Asks an address once. Returns nothing unless a member of this service replies. */
    Optional<Report> probe(HostPort address) {
        return get(onLoop(() -> core.search().ask(address).handle((report, failure) -> Optional.ofNullable(report))));
    }

    Report reportOf(HostPort address) {
        try {
            return Report.of(callAt(address, core.timeoutMs(), "STATUS"));
        } catch (IllegalArgumentException e) {
            throw ServiceException.refusal(address + ": " + e.getMessage());
        }
    }

    /** Calls the leader. */
    RespValue call(Object... words) {
        return get(core.engine().startWaiting(new ServiceRequest(core, Wire.words(words), false)));
    }

    /** @param limitMs for the reply. The member must accept a connection within the usual limit */
    RespValue callAt(HostPort member, int limitMs, Object... words) {
        long giveUpNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(core.timeoutMs());
        return get(core.engine().startWaiting(new ServiceRequest(core, Wire.words(words), false, limitMs) {
            @Override
            protected void attempt() {
                core.search().links().to(member).whenComplete((connection, failure) -> {
                    if (failure == null) {
                        attemptAt(member);
                    } else {
                        retryLater(Links.reason(failure));
                    }
                });
            }

            @Override
            protected void retryLater(String reason) {
                if (System.nanoTime() - giveUpNanos >= 0) {
                    fail(ServiceException.TIMEOUT, "no reply to " + this + ": " + reason);
                } else {
                    super.retryLater(reason);
                }
            }
        }));
    }

    /** Reads the search on its loop. */
    <T> Optional<T> known(Function<LeaderSearch, @Nullable T> fact) {
        return get(onLoop(() -> CompletableFuture.completedFuture(Optional.ofNullable(fact.apply(core.search())))));
    }

    private <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> step) {
        try {
            return CompletableFuture.supplyAsync(step, core.engine().loop()).thenCompose(Function.identity());
        } catch (RejectedExecutionException e) {
            throw new ServiceException(ServiceException.CLOSED, "the client was closed", false);
        }
    }

    private static <T> T get(CompletableFuture<T> reply) {
        try {
            return reply.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof ServiceException failure
                    ? new ServiceException(
                            failure.code(),
                            String.valueOf(failure.getMessage()),
                            !failure.code().equals(ServiceException.REFUSED))
                    : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            reply.cancel(false);
            throw new ServiceException(ServiceException.INTERRUPTED, "interrupted while waiting for the service", true);
        }
    }
}
