package io.raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.Election;
import io.raftkv.callback.ServiceClient;
import io.raftkv.testing.RaftKvExtension;
import io.raftkv.testing.TestingCoordinator;
import io.raftkv.testkit.OwnThread;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(180)
@ExtendWith(RaftKvExtension.class)
class RaftKvLockProviderTest {
    private static final Duration LONG = Duration.ofHours(1);
    private static final Duration SHORT = Duration.ofMillis(300);
    private static final Duration NONE = Duration.ZERO;

    private final TestingCoordinator coordinator;
    private final ClientConfig config;
    private final ServiceClient first;
    private final ServiceClient second;

    RaftKvLockProviderTest(TestingCoordinator coordinator) {
        this.coordinator = coordinator;
        config = coordinator.clientConfig().withService("jobs-" + UUID.randomUUID());
        first = ServiceClient.connect(config.withSessionTimeoutMs(600_000));
        second = ServiceClient.connect(config.withSessionTimeoutMs(600_000));
    }

    @AfterEach
    void close() {
        first.close();
        second.close();
    }

    private static Optional<SimpleLock> lock(ServiceClient client, Duration atMost, Duration atLeast) {
        return new RaftKvLockProvider(client).lock(new LockConfiguration(Instant.now(), "job", atMost, atLeast));
    }

    private SimpleLock awaitSecondLock(Duration atLeast) {
        return await().pollInSameThread()
                .until(() -> lock(second, LONG, atLeast), Optional::isPresent)
                .orElseThrow();
    }

    @Test
    void excludesOtherInstancesAndThreadsUntilItIsUnlocked() {
        SimpleLock held = lock(first, LONG, NONE).orElseThrow();
        assertThat(lock(second, LONG, LONG)).isEmpty();
        assertThat(lock(first, LONG, NONE)).isEmpty();
        held.unlock();
        assertThatIllegalStateException().isThrownBy(held::unlock);
        lock(second, LONG, LONG).orElseThrow().unlock(); // The refused call has begun no period.
    }

    @Test
    void lockAtLeastForOutlivesTheHolder() {
        lock(first, LONG, LONG).orElseThrow().unlock();
        first.close();
        assertThat(lock(second, LONG, LONG)).isEmpty();
        assertThat(lock(second, LONG, NONE)).isEmpty();
        assertThat(lock(second, LONG, Duration.ofMillis(1))).isEmpty();
        assertThat(second.coordinator().locks(config.service())).isEmpty();
    }

    @Test
    void aClientThatClosesKeepsOnlyTheLockOfItsJob() {
        SimpleLock held = lock(first, LONG, NONE).orElseThrow();
        Election closesWithClient = first.elect("e", "");
        await().until(closesWithClient::isLeader);
        CompletableFuture<Void> closed = CompletableFuture.runAsync(first::close, OwnThread::start);
        await().until(second.elect("e", "")::isLeader);

        assertThat(lock(second, LONG, NONE)).isEmpty();
        held.extend(LONG, NONE).orElseThrow().unlock();
        assertThat(Thread.interrupted()).isFalse();
        closed.join();
        lock(second, LONG, NONE).orElseThrow().unlock();
    }

    @Test
    void aJobThatHangsLosesItsLockAndLeavesTheNextHolderAlone() {
        SimpleLock hanging = lock(first, SHORT, NONE).orElseThrow();
        SimpleLock next = awaitSecondLock(NONE);
        hanging.unlock();
        assertThat(lock(first, LONG, NONE)).isEmpty();
        assertThat(Thread.interrupted()).isFalse();

        SimpleLock shortened = next.extend(NONE, NONE).orElseThrow();
        awaitSecondLock(NONE).unlock();
        assertThat(shortened.extend(LONG, NONE)).isEmpty();
    }

    @Test
    void anExtensionLengthensLockAtLeastFor() {
        SimpleLock held = lock(first, LONG, NONE).orElseThrow();
        Instant start = Instant.now();
        held.extend(LONG, SHORT).orElseThrow().unlock();
        awaitSecondLock(NONE).unlock();
        assertThat(Instant.now()).isAfter(start.plus(SHORT).minusMillis(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 200})
    void anExtensionOfLockAtLeastForOutlivesTheHolder(int firstMs) {
        Instant firstEnd = Instant.now().plus(SHORT);
        lock(first, LONG, Duration.ofMillis(firstMs))
                .orElseThrow()
                .extend(LONG, LONG)
                .orElseThrow()
                .unlock();
        first.close();
        await().until(() -> Instant.now().isAfter(firstEnd));
        assertThat(lock(second, LONG, NONE)).isEmpty();
    }

    @Test
    void anExtensionOfLockAtLeastForOutlivesACrash() throws InterruptedException {
        SimpleLock held = CompletableFuture.supplyAsync(
                        () -> lock(first, LONG, NONE)
                                .orElseThrow()
                                .extend(LONG, LONG)
                                .orElseThrow(),
                        OwnThread::start)
                .join();
        coordinator.endSession(first);
        second.lock("job").close();
        assertThat(lock(second, LONG, NONE)).isEmpty();
        held.unlock();
    }

    @Test
    void theLastExtensionSetsLockAtLeastFor() {
        SimpleLock held =
                lock(first, LONG, NONE).orElseThrow().extend(LONG, LONG).orElseThrow();
        held.extend(LONG, NONE).orElseThrow().unlock();
        awaitSecondLock(NONE).unlock();
    }

    @Test
    void aJobThatIsCutOffIsInterrupted() {
        try (ServiceClient client = ServiceClient.connect(config)) {
            SimpleLock held = lock(client, LONG, NONE).orElseThrow();
            assertThatExceptionOfType(InterruptedException.class).isThrownBy(() -> {
                coordinator.cutOff(client);
                Thread.sleep(LONG.toMillis());
            });
            assertThat(held.extend(LONG, NONE)).isEmpty();
            awaitSecondLock(NONE).unlock();
            coordinator.reconnect(client);
            held.unlock();
        }
    }

    @Test
    void aJobThatHasUnlockedIsNotInterrupted() throws InterruptedException {
        lock(first, LONG, NONE).orElseThrow().extend(LONG, LONG).orElseThrow().unlock();
        coordinator.endSession(first);
        first.lock("job").close();
        assertThat(Thread.interrupted()).isFalse();
    }

    @Test
    void aFailureIsNotReportedAsAnotherHolder() {
        first.close();
        assertThatExceptionOfType(LockException.class).isThrownBy(() -> lock(first, LONG, NONE));
    }
}
