package io.raftkv.service;

import io.raftkv.client.ClientRequest;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the queries of a client to its chosen member, the <em>reader</em>, or else to the leader.
 *
 * <p>The reader has a quarter of the time limit. Then the leader is asked too, and the first reply counts. Later queries would wait behind
 * the late one, so they go to the leader until the reader has replied.
 *
 * <p>Threads: the loop.
 */
final class Queries {
    private final ClientCore core;
    private final int version;
    private final @Nullable HostPort reader;
    /** The last reply that the reader has not sent in time. */
    private CompletableFuture<?> late = CompletableFuture.completedFuture(null);

    Queries(ClientCore core, int codecVersion, @Nullable HostPort reader) {
        this.core = core;
        this.version = codecVersion;
        this.reader = reader;
    }

    /** Threads: any. */
    ClientRequest query(byte[] query) {
        return new Query(query);
    }

    private final class Query extends ServiceRequest {
        private boolean isFirstAttempt = true;
        /** The reply of the reader, while only the reader was asked. */
        private @Nullable CompletableFuture<RespValue> awaited;

        private long dueNanos;

        Query(byte[] query) {
            super(core, Wire.words("QUERY", version, query), false);
        }

        @Override
        protected void attempt() {
            LeaderSearch search = core.search();
            boolean mayUseReader = isFirstAttempt && late.isDone();
            isFirstAttempt = false;
            if (mayUseReader && reader != null && search.reaches(reader)) {
                askReader(reader, Objects.requireNonNull(search.links().open(reader)));
            } else {
                super.attempt();
            }
        }

        private void askReader(HostPort address, RespClient connection) {
            dueNanos = core.engine().nowNanos() + TimeUnit.MILLISECONDS.toNanos(core.timeoutMs()) / 4;
            awaited = connection.send(args);
            awaited.whenComplete((reply, failure) -> {
                if (reply != null && !reply.isError()) {
                    complete(reply);
                } else if (reply instanceof RespValue.Error error
                        && error.code().equals(ServiceException.NO_RESULT)) {
                    refused(error, address);
                } else if (awaited != null) {
                    askLeader();
                }
            });
        }

        @Override
        protected void check(long nowNanos) {
            if (awaited != null && nowNanos - dueNanos >= 0) {
                late = awaited;
                askLeader();
            }
            super.check(nowNanos);
        }

        private void askLeader() {
            awaited = null;
            retryLater(reader + " has not served the query");
        }
    }
}
