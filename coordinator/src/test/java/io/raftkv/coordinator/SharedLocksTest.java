package io.raftkv.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.FencedReadWriteLock;
import io.raftkv.callback.ReentrantFencedLock;
import io.raftkv.callback.ServiceClient;
import io.raftkv.net.SocketIo;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Semaphores, and the locks that belong to a thread. */
class SharedLocksTest extends WithServiceClients {
    @Test
    void aSemaphoreHasAsManyHoldersAsPermits() throws Exception {
        ServiceClient client = connect();
        final FencedLock first = client.acquire("s", 2);
        FencedLock second = connect().acquire("s", 2);
        assertThat(client.tryAcquire("s", 2, Duration.ZERO)).isEmpty();
        assertThat(client.tryAcquire("s", 3, Duration.ZERO))
                .as("the holders allow 2")
                .isEmpty();
        client.slots().fencedBy(second.token()).set(0, "by the second holder");

        Future<FencedLock> third = threads.submit(() -> client.acquire("s", 2));
        second.close();
        assertThat(third.get().isHeld() && first.isHeld()).isTrue();
        assertThatThrownBy(() -> client.acquire("s", 0)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aThreadMayTakeItsLockAgainThroughAnyObject() throws Exception {
        ServiceClient client = connect();
        ReentrantFencedLock lock = client.reentrantLock("l");
        lock.lock();
        long token = lock.current().token();
        assertThat(client.reentrantLock("l").tryLock()).isTrue();
        lock.unlock();
        assertThat(lock.current().token()).isEqualTo(token);
        assertThat(threads.submit(() -> lock.tryLock()).get()).isFalse();
        assertThatThrownBy(() -> threads.submit(lock::unlock).get())
                .hasCauseInstanceOf(IllegalMonitorStateException.class);

        loseSession(client);
        assertFails(CoordinatorException.LOST, lock::lock);
        lock.unlock();
        Thread.currentThread().interrupt();
        lock.lock();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(lock.current().token()).isGreaterThan(token);
        lock.unlock();
        assertThat(connect().tryLock("l", Duration.ZERO)).isPresent();
    }

    @Test
    void readersShareALockAndDoNotOvertakeAWriter() throws Exception {
        ServiceClient client = connect();
        FencedReadWriteLock first = client.readWriteLock("l");
        Lock second = connect().readWriteLock("l").readLock();
        assertThat(first.readLock().tryLock() && second.tryLock()).isTrue();
        assertThatThrownBy(first.writeLock()::lock).isInstanceOf(IllegalStateException.class);

        Future<FencedLock> writer = threads.submit(() -> connect().lock("l"));
        await().until(() -> waiting(client) == 1);
        assertThat(connect().readWriteLock("l").readLock().tryLock()).isFalse();
        first.readLock().unlock();
        assertThat(writer).isNotDone();
        second.unlock();
        writer.get().close();

        assertThat(first.writeLock().tryLock() && first.readLock().tryLock()).isTrue();
        first.writeLock().unlock();
        assertThat(connect().tryLock("l", Duration.ZERO)).isEmpty();
        first.readLock().unlock();
        assertThat(connect().tryLock("l", Duration.ZERO)).isPresent();
    }

    @Test
    void triesNeverWaitInTheQueue() throws Exception {
        ServiceClient client = connect();
        client.lock("l");
        Future<?> tries = threads.submit(() -> {
            for (int i = 0; i < 10; i++) {
                assertThat(client.reentrantLock("l").tryLock()).isFalse();
                assertThat(client.readWriteLock("l").readLock().tryLock()).isFalse();
                assertThat(client.tryAcquire("l", 2, Duration.ZERO)).isEmpty();
            }
            return null;
        });
        while (!tries.isDone()) {
            assertThat(waiting(client)).isZero();
        }
        tries.get();
    }

    /** The loop of the client stands still, so no reply arrives. One wait for the time of a request would exceed the limit of this test. */
    @Test
    @Tag("full")
    @Timeout(50)
    void aTryWithoutAReplyEndsAndLeavesTheLockFree() throws Exception {
        EventLoopGroup loops = SocketIo.newLoops(1, Executors.defaultThreadFactory());
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        ClientConfig config = config().withSessionTimeoutMs(2_000).withRequestTimeoutMs(60_000);
        try (ServiceClient client = ServiceClient.connect(config, loops, threads)) {
            loops.execute(resumed::join);
            assertThat(client.reentrantLock("l").tryLock(20, TimeUnit.MILLISECONDS))
                    .isFalse();
            assertFails(CoordinatorException.TIMEOUT, () -> client.tryAcquire("l", 2, Duration.ofMillis(20)));
            assertThat(client.reentrantLock("l").tryLock()).isFalse();

            resumed.complete(null);
            client.lock("l").close();
        } finally {
            resumed.complete(null);
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }
}
