package coordinators;

import coordinators.Cluster.Client;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;

/**
 * Measures the requests per second of one client in a closed loop: each reply starts the next request.
 *
 * <p>Threads: one; the requests after the first ones start on the threads of the client library.
 */
final class Throughput {
    private final LongAdder replies = new LongAdder();
    private final long start = System.nanoTime();

    private Throughput() {}

    /** Each request in flight writes a key of its own. After a turn, each key must have its last value. */
    static Measurement writes(Cluster cluster, int inFlight) {
        return node -> {
            try (Client client = cluster.connect(node)) {
                String[] last = new String[inFlight];
                double rate = new Throughput().run(inFlight, key -> () -> client.write(key, last[key] = Values.next()));
                for (int key = 0; key < inFlight; key++) {
                    Replies.expect(last[key], Replies.await(client.read(key), "a read"));
                }
                return List.of(rate);
            }
        };
    }

    /** All requests read the same key. */
    static Measurement reads(Cluster cluster, int inFlight) {
        return node -> {
            try (Client client = cluster.connect(node)) {
                String value = Values.next();
                Replies.await(client.write(0, value), "a write");
                Request read = () -> client.read(0).thenAccept(reply -> Replies.expect(value, reply));
                return List.of(new Throughput().run(inFlight, lane -> read));
            }
        };
    }

    private double run(int inFlight, IntFunction<Request> requestOfLane) throws InterruptedException {
        List<CompletableFuture<Void>> lanes = new ArrayList<>();
        for (int lane = 0; lane < inFlight; lane++) {
            lanes.add(new CompletableFuture<>());
            repeat(requestOfLane.apply(lane), lanes.get(lane));
        }
        for (CompletableFuture<Void> lane : lanes) {
            Replies.await(lane, "a request");
        }
        return replies.sum() * 1e9 / (System.nanoTime() - start);
    }

    private void repeat(Request request, CompletableFuture<Void> done) {
        try {
            request.send().whenComplete((reply, failure) -> {
                if (failure != null) {
                    done.completeExceptionally(failure);
                    return;
                }
                replies.increment();
                if (System.nanoTime() - start < Measurement.TURN_NANOS) {
                    repeat(request, done);
                } else {
                    done.complete(null);
                }
            });
        } catch (Exception e) {
            done.completeExceptionally(e);
        }
    }

    private interface Request {
        CompletableFuture<?> send() throws Exception;
    }
}
