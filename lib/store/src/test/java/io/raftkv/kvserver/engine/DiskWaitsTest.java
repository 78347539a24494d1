package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.testkit.OwnThread;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
class DiskWaitsTest {
    @Test
    void writesWaitForASlowDiskAndReportIt() throws Exception {
        AtomicLong clock = new AtomicLong();
        CacheMemory memory = new CacheMemory(1_000_000, clock::get);
        CountDownLatch diskWorks = new CountDownLatch(1);
        StoredEngine stored = new StoredEngine(
                new CrashingStore(),
                memory,
                task -> CompletableFuture.runAsync(
                        () -> {
                            awaitLatch(diskWorks);
                            task.run();
                        },
                        OwnThread::start),
                in -> {});
        Engine engine = stored.engine();
        assertThat(engine.waitsForDisk()).isFalse();
        CompletableFuture<Void> writes = CompletableFuture.runAsync(
                () -> {
                    for (int i = 0; i < 5_000; i++) {
                        engine.begin(0, i + 1, 1)
                                .create(Key.of("key " + i), Type.SET)
                                .put(new byte[1_000], new byte[0]);
                    }
                    engine.end();
                },
                OwnThread::start);
        await().until(engine::waitsForDisk);
        assertThat(writes).isNotDone();
        clock.addAndGet(TimeUnit.SECONDS.toNanos(5));
        diskWorks.countDown();
        writes.get();
        assertThat(memory.waits()).isPositive();
        assertThat(memory.waitedNanos()).isEqualTo(TimeUnit.SECONDS.toNanos(5));
        assertThat(engine.waitsForDisk()).isTrue();
        clock.addAndGet(TimeUnit.SECONDS.toNanos(10));
        assertThat(engine.waitsForDisk()).isFalse();
        stored.close();
    }

    private static void awaitLatch(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
