package io.raftkv.kvclient;

import io.raftkv.client.ClientRequest;
import io.raftkv.client.RequestEngine;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lends connections to one user at a time. A server executes nothing else on a connection while a command waits for its keys, such as BLPOP,
 * or while it spans hash slots. Later users get the connection again.
 *
 * <p>Threads: the client's event loop. Connections end with the loop.
 */
final class OwnConnections {
    /** Connections that are kept for each server while they have no user. */
    private static final int MAX_IDLE = 8;
    /** Further connections are closed after this time without a user. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final RequestEngine engine;
    private final RespClient.Options options;
    private final int maxPerServer;
    private final Map<HostPort, Pool> pools = new HashMap<>();

    /** @param maxPerServer connections; further users wait in their order */
    OwnConnections(RequestEngine engine, RespClient.Options options, int maxPerServer) {
        this.engine = engine;
        this.options = options;
        this.maxPerServer = maxPerServer;
    }

    /** Passes a connection to {@code user}, or the reason why there is none to {@code failed}. Calls neither after the request has ended. */
    void lend(HostPort server, ClientRequest request, Consumer<Loan> user, Consumer<String> failed) {
        Pool pool = pools.computeIfAbsent(server, Pool::new);
        pool.waiting.add(new Borrower(request, user, failed));
        pool.serve();
    }

    /** Passes on the servers whose replies are due, and closes connections that were not used for too long. */
    void watch(Consumer<HostPort> probe) {
        for (Pool pool : List.copyOf(pools.values())) {
            pool.closeUnused();
            pool.serve();
            if (pool.connecting > 0 || pool.open.stream().anyMatch(loan -> loan.client.inFlight() > 0)) {
                probe.accept(pool.server);
            }
        }
    }

    /** Closes the connections to a server that does not reply, except those that {@linkplain Loan#awaitsOutcome await an outcome}. */
    void lose(HostPort server) {
        Pool pool = pools.get(server);
        if (pool != null) {
            pool.fail(server + " does not reply");
            List.copyOf(pool.open).stream().filter(loan -> !loan.awaitsOutcome).forEach(loan -> loan.client.close());
        }
    }

    private record Borrower(ClientRequest request, Consumer<Loan> user, Consumer<String> failed) {}

    /** A connection. Its user must call {@link #giveBack} or {@link #close} once. */
    final class Loan {
        final RespClient client;
        /** Whether the server has accepted RKV.ACROSS. */
        boolean spansSlots;
        /** Whether a write is in flight that cannot be repeated. The reply of a slow server is better than an unknown outcome. */
        boolean awaitsOutcome;

        private final Pool pool;
        private boolean isLent;
        private long usedNanos = engine.nowNanos();
        /** From {@link #usedNanos} on, while the connection is lent. */
        private long maxPauseNanos = Long.MAX_VALUE;

        private Loan(Pool pool, RespClient client) {
            this.pool = pool;
            this.client = client;
        }

        HostPort server() {
            return pool.server;
        }

        /** Lets the connection be closed after so many nanoseconds from now. {@link Long#MAX_VALUE} for never. */
        void closeAfter(long nanos) {
            usedNanos = engine.nowNanos();
            maxPauseNanos = nanos;
        }

        /** Ends the loan. Closes the connection if a reply is due, so that the server drops a command that waits. */
        void giveBack() {
            if (client.inFlight() > 0) {
                close();
                return;
            }
            isLent = false;
            awaitsOutcome = false;
            closeAfter(Long.MAX_VALUE);
            pool.serve();
        }

        /** Ends the loan and the connection. */
        void close() {
            pool.open.remove(this);
            client.close();
            pool.serve();
        }
    }

    private final class Pool {
        final HostPort server;
        /** {@code open.size() + connecting <= maxPerServer}. The first ones are lent first, so that the last ones become idle. */
        final List<Loan> open = new ArrayList<>();

        final ArrayDeque<Borrower> waiting = new ArrayDeque<>();
        int connecting;

        Pool(HostPort server) {
            this.server = server;
        }

        void serve() {
            open.removeIf(loan -> !loan.client.isOpen());
            while (!waiting.isEmpty()) {
                Loan free = free();
                if (waiting.getFirst().request.isEnded()) {
                    waiting.removeFirst();
                } else if (free != null) {
                    free.isLent = true;
                    waiting.removeFirst().user.accept(free);
                } else if (connecting < waiting.size() && open.size() + connecting < maxPerServer) {
                    connecting++;
                    // A new connection counts as open only after the present task of the loop.
                    RespClient.connect(engine.loop(), server.host(), server.port(), options)
                            .whenCompleteAsync(this::connected, engine.loop());
                } else {
                    return;
                }
            }
        }

        private @Nullable Loan free() {
            for (Loan loan : open) {
                if (!loan.isLent) {
                    return loan;
                }
            }
            return null;
        }

        private void connected(@Nullable RespClient made, @Nullable Throwable failure) {
            connecting--;
            if (made != null && made.isOpen()) {
                open.add(new Loan(this, made));
                serve();
            } else {
                fail(failure == null ? server + " has closed the connection" : String.valueOf(failure.getMessage()));
            }
        }

        void fail(String reason) {
            List<Borrower> all = List.copyOf(waiting);
            waiting.clear();
            all.stream().filter(next -> !next.request.isEnded()).forEach(next -> next.failed.accept(reason));
        }

        void closeUnused() {
            waiting.removeIf(next -> next.request.isEnded());
            int idle = 0;
            for (Loan loan : List.copyOf(open)) {
                long pauseNanos = engine.nowNanos() - loan.usedNanos;
                if (loan.isLent ? pauseNanos > loan.maxPauseNanos : ++idle > MAX_IDLE && pauseNanos > IDLE_NANOS) {
                    loan.close();
                }
            }
        }
    }
}
