package io.raftkv.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.Election;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.Holder;
import io.raftkv.callback.RaftCallBack;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.SessionState;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@Timeout(180)
@ExtendWith(RaftKvExtension.class)
@Tag("full")
class TestingCoordinatorTest {
    /** Returns settings whose time-outs end nothing. */
    private static ClientConfig patient(TestingCoordinator coordinator) {
        return coordinator.clientConfig().withSessionTimeoutMs(600_000).withRequestTimeoutMs(60_000);
    }

    @Test
    void aLockEndsWithItsSession(TestingCoordinator coordinator) throws InterruptedException {
        try (ServiceClient service = ServiceClient.connect(coordinator.clientConfig())) {
            FencedLock lock = service.lock("invoice-7");
            coordinator.endSession(service);
            assertThat(lock.isHeld()).isFalse();
        }
    }

    @Test
    void endsOneSessionAfterTheOtherWithoutAHeartbeat(TestingCoordinator coordinator) throws InterruptedException {
        try (ServiceClient service = ServiceClient.connect(patient(coordinator));
                ServiceClient other = ServiceClient.connect(patient(coordinator))) {
            FencedLock kept = other.lock("kept");
            long first = service.sessionId();
            service.lock("lost");
            for (int i = 0; i < 5; i++) {
                coordinator.endSession(service);
            }
            coordinator.endSession(first);
            assertThat(other.coordinator().locks("default")).map(Holder::name).containsExactly("kept");
            assertThat(kept.isHeld()).isTrue();
        }
    }

    @Test
    void anInterruptedJobStartsAgainIfItsSessionSurvives(TestingCoordinator coordinator) {
        List<Long> tokens = new CopyOnWriteArrayList<>();
        try (ServiceClient service = ServiceClient.connect(coordinator.clientConfig())) {
            service.every("report", Duration.ofDays(36_000), token -> {
                tokens.add(token);
                new CountDownLatch(1).await();
            });
            await().until(() -> tokens.size() == 1);
            coordinator.stopLeader();
            await().until(() -> service.state() == SessionState.SUSPENDED);
            coordinator.startStopped();
            await().until(() -> tokens.size() > 1);
            assertThat(tokens).containsOnly(tokens.get(0));
        }
    }

    @Test
    void aClientThatIsCutOffLosesItsRoleAndReturns(@Nodes(3) TestingCoordinator coordinator) {
        try (ServiceClient first = ServiceClient.connect(coordinator.clientConfig());
                ServiceClient second = ServiceClient.connect(patient(coordinator))) {
            Election old = first.elect("scheduler", "first");
            await().until(old::isLeader);
            coordinator.cutOff(first);
            long session = first.sessionId();
            Election next = second.elect("scheduler", "second");
            await().until(next::isLeader);
            assertThat(first.state()).isEqualTo(SessionState.SUSPENDED);

            coordinator.reconnect(first);
            next.close();
            await().until(old::isLeader);
            assertThat(first.sessionId()).isNotEqualTo(session);
        }
    }

    @Test
    void aSessionSurvivesAShortCutAndNoRequestPasses(TestingCoordinator coordinator) throws InterruptedException {
        ClientConfig config = patient(coordinator);
        try (ServiceClient service = ServiceClient.connect(config);
                ServiceClient other = ServiceClient.connect(config)) {
            FencedLock lock = service.lock("invoice-7");
            coordinator.cutOff(service);
            var write = service.slots().setAsync(0, "late");
            await().during(Duration.ofMillis(300))
                    .until(() -> other.slots().get(0).isEmpty());

            coordinator.reconnect(service);
            assertThat(write.join().text()).isEqualTo("late");
            assertThat(lock.isHeld()).isTrue();
        }
    }

    @Test
    void aClientThatIsCutOffCannotCloseItsSession(TestingCoordinator coordinator) throws InterruptedException {
        try (CoordinatorClient observer = CoordinatorClient.open(patient(coordinator))) {
            long session;
            try (ServiceClient service =
                    ServiceClient.connect(patient(coordinator).withRequestTimeoutMs(2_000))) {
                service.lock("invoice-7");
                session = service.sessionId();
                coordinator.cutOff(session);
            }
            assertThat(observer.locks("default")).map(Holder::session).containsExactly(session);
            coordinator.endSession(session);
            assertThat(observer.locks("default")).isEmpty();
        }
    }

    @Test
    void aRaftClientGetsTheCallbacksOfEachFault(TestingCoordinator coordinator) {
        List<String> calls = new CopyOnWriteArrayList<>();
        RaftCallBack callbacks = (RaftCallBack) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {RaftCallBack.class}, (proxy, method, args) -> {
                    calls.add(method.getName());
                    return null;
                });
        try (RaftClient client = new RaftClient(callbacks)) {
            client.connect(patient(coordinator));
            long session = client.sessionId();
            coordinator.cutOff(session);
            await().until(() -> calls.equals(List.of("onConnectionSuspended")));
            coordinator.reconnect(session);
            await().until(() -> calls.contains("onConnectionResumed"));
            coordinator.endSession(session);
            await().until(() -> calls.contains("onSessionLost"));
        }
    }

    @Test
    void sessionsAndDataSurviveTheLeaderAndTheMajority(@Nodes(3) TestingCoordinator coordinator)
            throws InterruptedException {
        try (ServiceClient service = ServiceClient.connect(patient(coordinator))) {
            FencedLock lock = service.lock("invoice-7");
            long term = coordinator.operator().info().term();
            coordinator.stopLeader();
            service.slots().fencedBy(lock.token()).set(7, "paid");
            assertThat(service.coordinator().info().term()).isGreaterThan(term);

            coordinator.stopLeader();
            assertThatIllegalStateException()
                    .isThrownBy(coordinator::stopLeader)
                    .withMessageContaining("1 of 3");
            coordinator.startStopped();
            assertThat(service.slots().get(7).orElseThrow().text()).isEqualTo("paid");
            assertThat(lock.isHeld()).isTrue();
            assertThat(ClientConfig.load(coordinator.configFile()))
                    .isEqualTo(ClientConfig.of(coordinator.addresses()))
                    .isEqualTo(coordinator.clientConfig());
        }
    }

    @Test
    void refusesMistakes(TestingCoordinator coordinator) {
        assertThatIllegalArgumentException().isThrownBy(() -> TestingCoordinator.start(0));
        assertThatIllegalArgumentException().isThrownBy(() -> coordinator.cutOff(7));
        assertThatIllegalArgumentException().isThrownBy(() -> coordinator.endSession(7));
        coordinator.close();
        assertThatIllegalStateException().isThrownBy(coordinator::startStopped).withMessageContaining("closed");
    }

    @Test
    void anInterruptedTestLeavesNoFolder(TestingCoordinator coordinator) {
        Path folder = coordinator.configFile().getParent();
        Thread.currentThread().interrupt();
        coordinator.close();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(folder).doesNotExist();
    }
}
