package coordinators;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs a blocking step for each of many clients, 32 at a time.
 *
 * <p>Threads: any.
 */
public final class Crowd {
    private Crowd() {}

    public interface Step<T> {
        T run(int client) throws Exception;
    }

    /** Returns the results in the order of the clients. */
    public static <T> List<T> run(int clients, String what, Step<T> step) throws InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(32);
        try {
            List<Future<T>> futures = new ArrayList<>();
            for (int i = 0; i < clients; i++) {
                int client = i;
                futures.add(threads.submit(() -> step.run(client)));
            }
            List<T> results = new ArrayList<>();
            for (Future<T> future : futures) {
                results.add(Replies.await(future, what + " client " + (results.size() + 1) + " of " + clients));
            }
            return results;
        } finally {
            threads.shutdownNow();
        }
    }
}
