package io.raftkv.callback;

import io.raftkv.client.Backoff;
import io.raftkv.client.RequestEngine;
import io.raftkv.client.WriteNumbers;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/**
 * Starts requests to the coordinator, and owns what they share: the engine, the connection and the numbers of requests.
 *
 * <p>Threads: any thread may submit. Everything else happens on the event loop. The futures complete there too, so user code must
 * not depend on them directly.
 */
final class CoordinatorDispatcher {
    private static final byte[] REQ = {'R', 'E', 'Q'};
    private static final int MAX_OPEN = 10_000;
    /**
     * The largest number of requests in flight. Below the number of
     * results that the coordinator keeps for a client: at most 1,024, from the oldest open write on.
     */
    private static final int MAX_IN_FLIGHT = 128;
    /** A node replies after 5 s at the latest, also without a leader. */
    private static final int LONGEST_ATTEMPT_MS = 6_000;
    /** Short pauses, so that clients reconnect soon after the election of a new leader, which takes about a second. */
    private static final Backoff BACKOFF = new Backoff(20, 500);

    private final RequestEngine engine;
    private final CoordinatorConnection connection;
    private final int attemptTimeoutMs;
    /** The name under which the coordinator keeps the results of this client. */
    private final byte[] client;

    private final WriteNumbers numbers;
    /** Requests that wait for a number. */
    private final Deque<CoordinatorRequest> waiting = new ArrayDeque<>();

    CoordinatorDispatcher(Surroundings around, ClientConfig config) {
        this.engine = new RequestEngine(
                around.loop(),
                MAX_OPEN,
                MAX_OPEN + " requests are open; wait for some of them",
                BACKOFF,
                around.clock(),
                around.random());
        int shorter = Math.min(config.sessionTimeoutMs(), config.requestTimeoutMs());
        int connectMs = Math.max(50, Math.min(CoordinatorConnection.MAX_CONNECT_MS, shorter / 4));
        this.attemptTimeoutMs = Math.max(connectMs, Math.min(LONGEST_ATTEMPT_MS, config.requestTimeoutMs() * 6 / 10));
        this.connection = new CoordinatorConnection(engine, around, config, connectMs, attemptTimeoutMs);
        this.client = String.format("%016x", around.random().nextLong()).getBytes(StandardCharsets.US_ASCII);
        this.numbers = new WriteNumbers(MAX_IN_FLIGHT);
    }

    /** Returns the request for a write with a number. */
    byte[][] encode(long number, byte[][] write) {
        return numbers.encode(number, write, REQ, client);
    }

    RequestEngine engine() {
        return engine;
    }

    CoordinatorConnection connection() {
        return connection;
    }

    int attemptTimeoutMs() {
        return attemptTimeoutMs;
    }

    WriteNumbers numbers() {
        return numbers;
    }

    /**
     * Sends a request. The future completes on the loop with the reply, or fails with a {@link CoordinatorException}, also after
     * an error reply. Cancelling the future withdraws the request.
     *
     * @param timeoutMs for all attempts, or {@link io.raftkv.client.ClientRequest#NO_DEADLINE}
     */
    CompletableFuture<RespValue> submit(int timeoutMs, String... args) {
        return engine.start(new CoordinatorRequest(this, timeoutMs, args));
    }

    /** Returns a new number for a request. Returns 0 if there is none; the request is attempted again when a number is free. */
    long takeNumber(CoordinatorRequest request) {
        if (numbers.isFull()) {
            waiting.add(request);
            return 0;
        }
        return numbers.take();
    }

    void freeNumber(long number) {
        numbers.end(number);
        while (!numbers.isFull() && !waiting.isEmpty()) {
            waiting.remove().run();
        }
    }

    /** Ends all open requests. Threads: the loop. */
    void close() {
        engine.close();
        connection.close();
    }
}
