package coordinators;

import coordinators.Cluster.Client;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Measures the milliseconds from the start of a write until all watchers are notified. The watchers are spread evenly
 * over the nodes; the writer uses the node of the turn.
 *
 * <p>Threads: one; notifications arrive on any.
 */
final class FanOut implements Measurement {
    /** Time for the last write to end on all nodes. */
    private static final int PAUSE_MS = 10;

    private final Cluster cluster;
    private final List<Client> watchers;
    /** Null before the first write. */
    private volatile Write current;

    FanOut(Cluster cluster, int count) throws InterruptedException {
        this.cluster = cluster;
        this.watchers = Crowd.run(count, "connecting", watcher -> {
            Client client = cluster.connect(watcher % Cluster.NODES);
            client.watch(0, value -> {
                Write write = current;
                if (write != null) {
                    write.notified(watcher, value);
                }
            });
            return client;
        });
    }

    @Override
    public List<Double> turn(int node) throws Exception {
        try (Client writer = cluster.connect(node)) {
            List<Double> samples = new ArrayList<>();
            for (long begin = System.nanoTime(); System.nanoTime() - begin < TURN_NANOS; Thread.sleep(PAUSE_MS)) {
                Write write = new Write();
                current = write;
                long start = System.nanoTime();
                Replies.await(writer.write(0, write.value), "a write");
                samples.add((Replies.await(write.end, "the notification of all watchers") - start) / 1e6);
            }
            return samples;
        }
    }

    @Override
    public void close() throws InterruptedException {
        Crowd.run(watchers.size(), "closing", watcher -> {
            watchers.get(watcher).close();
            return null;
        });
    }

    private final class Write {
        final String value = Values.next();
        final CompletableFuture<Long> end = new CompletableFuture<>();
        private final Set<Integer> seen = ConcurrentHashMap.newKeySet(watchers.size());
        private final AtomicInteger missing = new AtomicInteger(watchers.size());

        /** Counts each watcher once, and only with the value of this write. */
        void notified(int watcher, Optional<String> reported) {
            if (reported.orElse(value).equals(value) && seen.add(watcher) && missing.decrementAndGet() == 0) {
                end.complete(System.nanoTime());
            }
        }
    }
}
