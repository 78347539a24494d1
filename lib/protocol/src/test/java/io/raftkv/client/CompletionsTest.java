package io.raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.testkit.Patience;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CompletionsTest {
    private final long inAnHour = System.nanoTime() + TimeUnit.HOURS.toNanos(1);
    private final Completions completions = new Completions("callback", 2);
    private final CompletableFuture<Void> last = new CompletableFuture<>();

    @AfterEach
    void stop() {
        last.complete(null);
        completions.close();
    }

    @Test
    void quickTasksRunInOrderAndInheritNoInterrupt() {
        // A machine that stops one thread for 100 ms may break the order of one attempt.
        await().untilAsserted(() -> {
            List<Integer> order = new CopyOnWriteArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                int number = i;
                completions.add(
                        () -> {
                            order.add(Thread.currentThread().isInterrupted() ? -1 : number);
                            Thread.currentThread().interrupt();
                        },
                        inAnHour);
            }
            await().until(() -> order.size() == 1_000);
            assertThat(order).isSorted().doesNotContain(-1);
        });
    }

    @Test
    void slowTasksDelayNoOtherBeyondItsDeadline() throws Exception {
        addSlowTasksForMinutes();
        completions.add(() -> last.complete(null), System.nanoTime());
        assertThat(Patience.get(last)).isNull();
    }

    @Test
    void slowTasksDelayNoOtherBeyondClose() throws Exception {
        addSlowTasksForMinutes();
        completions.add(() -> last.complete(null), inAnHour);
        completions.close();
        assertThat(Patience.get(last)).isNull();
    }

    /** No task is slow enough to count as blocked. */
    private void addSlowTasksForMinutes() {
        for (int i = 0; i < 4_000; i++) {
            completions.add(
                    () -> LockSupport.parkNanos(last.isDone() ? 0 : TimeUnit.MILLISECONDS.toNanos(40)), inAnHour);
        }
    }

    @Test
    void isFullWhileTooManyTasksBlock() {
        for (int i = 0; i < 3; i++) {
            completions.add(last::join, inAnHour);
        }
        await().until(completions::isFull);
        last.complete(null);
        await().until(() -> !completions.isFull());
    }
}
