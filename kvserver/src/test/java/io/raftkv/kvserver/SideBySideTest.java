package io.raftkv.kvserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SideBySideTest {
    @Test
    void runsSeveralTasksAtATimeAndWaitsForAll() throws IOException {
        AtomicInteger begun = new AtomicInteger();
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        AtomicInteger ended = new AtomicInteger();
        SideBySide.Task task = () -> {
            threads.add(Thread.currentThread());
            begun.incrementAndGet();
            await().until(() -> begun.get() >= 3);
            ended.incrementAndGet();
        };

        SideBySide.run(Collections.nCopies(5, task), 3);

        assertThat(ended).hasValue(5);
        assertThat(threads).hasSize(3).contains(Thread.currentThread());
    }

    @Test
    void beginsNoTaskAfterAFailure() {
        IOException failure = new IOException("planted");
        AtomicInteger ended = new AtomicInteger();
        List<SideBySide.Task> tasks = List.of(
                ended::incrementAndGet,
                () -> {
                    throw failure;
                },
                ended::incrementAndGet);

        assertThatThrownBy(() -> SideBySide.run(tasks, 1)).isSameAs(failure);
        assertThat(ended).hasValue(1);
    }

    @Test
    void throwsTheFailureOfAnotherThread() {
        Thread caller = Thread.currentThread();
        AtomicInteger begun = new AtomicInteger();
        SideBySide.Task task = () -> {
            begun.incrementAndGet();
            await().until(() -> begun.get() == 2);
            if (!Thread.currentThread().equals(caller)) {
                throw new IllegalStateException("planted");
            }
        };

        assertThatThrownBy(() -> SideBySide.run(List.of(task, task), 2)).hasMessage("planted");
    }
}
