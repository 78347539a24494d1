package io.raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ServiceClient;
import io.raftkv.testing.RaftKvExtension;
import io.raftkv.testing.TestingCoordinator;
import io.raftkv.testkit.OwnThread;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.SmartLifecycle;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

@Timeout(180)
@ExtendWith(RaftKvExtension.class)
class WorkLifecycleTest {
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private final ApplicationContextRunner application;

    /** Has the phase of Lettuce's connections. */
    private final class Store implements SmartLifecycle {
        private volatile boolean isRunning;

        @Override
        public void start() {
            isRunning = true;
        }

        @Override
        public void stop() {
            isRunning = false;
            events.add("store stops");
        }

        @Override
        public boolean isRunning() {
            return isRunning;
        }

        @Override
        public int getPhase() {
            return 0;
        }
    }

    WorkLifecycleTest(TestingCoordinator coordinator) {
        application = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(RaftKvAutoConfiguration.class))
                .withPropertyValues(
                        "raftkv.coordinators=" + coordinator.addresses(),
                        "raftkv.service=" + UUID.randomUUID(),
                        "raftkv.session-timeout=10m")
                .withBean(Store.class, Store::new);
    }

    @Test
    void aLeaderResignsBeforeOtherBeansStopAndReturnsWithThem() {
        application.run(context -> {
            ServiceClient client = context.getBean(ServiceClient.class);
            client.lead("e", "", token -> {
                try {
                    events.add("work begins");
                    new CountDownLatch(1).await();
                } finally {
                    events.add("work ends");
                }
            });
            assertThat(events.take()).isEqualTo("work begins");
            context.stop();
            await().until(() -> client.candidates("e").isEmpty());
            assertThat(events).containsExactly("work ends", "store stops");

            events.clear();
            context.start();
            assertThat(events.take()).isEqualTo("work begins");
            lock(context.getBean(LockProvider.class), "job").orElseThrow().unlock();
        });
        assertThat(events).containsExactly("work ends", "store stops");
    }

    /** Such a scheduler ignores its phase, and waits only when it is destroyed. */
    @Test
    void aJobFinishesBeforeOtherBeansStopAlsoIfItsSchedulerAwaitsItLate() {
        ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
        scheduler.setWaitForTasksToCompleteOnShutdown(true);
        scheduler.setAwaitTerminationSeconds(60);
        application.withBean(ThreadPoolTaskScheduler.class, () -> scheduler).run(context -> {
            LockProvider provider = context.getBean(LockProvider.class);
            CountDownLatch mayEnd = new CountDownLatch(1);
            Future<?> job = scheduler.submit(() -> {
                SimpleLock held = lock(provider, "job").orElseThrow();
                events.add("job begins");
                mayEnd.await();
                events.add("job ends");
                held.unlock();
                return null;
            });
            events.take();

            CompletableFuture<Void> closed = CompletableFuture.runAsync(context::close, OwnThread::start);
            await("no further job begins").until(() -> {
                Optional<SimpleLock> other = lock(provider, "other");
                other.ifPresent(SimpleLock::unlock);
                return other.isEmpty();
            });
            mayEnd.countDown();
            job.get();
            closed.get();
        });
        assertThat(events).containsExactly("job ends", "store stops");
    }

    private static Optional<SimpleLock> lock(LockProvider provider, String name) {
        return provider.lock(new LockConfiguration(Instant.now(), name, Duration.ofHours(1), Duration.ZERO));
    }
}
