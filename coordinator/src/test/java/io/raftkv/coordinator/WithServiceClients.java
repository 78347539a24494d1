package io.raftkv.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.ServiceSummary;
import io.raftkv.testkit.OwnThread;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** One coordinator node for a class of tests, and a service for each test. */
abstract class WithServiceClients {
    static final Duration LONG = Duration.ofSeconds(60);
    private static final AtomicInteger services = new AtomicInteger();
    static TestCluster cluster;

    final String service = "s" + services.incrementAndGet();
    final List<AutoCloseable> clients = new CopyOnWriteArrayList<>();
    final ExecutorService threads = Executors.newCachedThreadPool();

    @BeforeAll
    static void start(@TempDir Path folder) {
        cluster = new TestCluster(folder, 1).startAll();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @AfterEach
    void closeClients() throws Exception {
        threads.shutdownNow();
        for (AutoCloseable client : clients) {
            client.close();
        }
    }

    ClientConfig config() {
        return cluster.clientConfig().withService(service);
    }

    ServiceClient connect() {
        return connect(config());
    }

    ServiceClient connect(ClientConfig config) {
        ServiceClient client = ServiceClient.connect(config);
        clients.add(client);
        return client;
    }

    /** Ends the session at the coordinator, as its time-out would, and waits for the next one. */
    static void loseSession(ServiceClient client) {
        long lost = client.sessionId();
        client.coordinator().call("SESSION.CLOSE", Long.toString(lost)).join();
        // A request of the session finds the loss before the next heartbeat would.
        CompletableFuture.runAsync(() -> client.elect("probe", "").close(), OwnThread::start)
                .join();
        assertThat(client.sessionId()).isNotIn(0L, lost);
    }

    static int waiting(ServiceClient client) {
        String name = client.coordinator().config().service();
        return client.coordinator().services().stream()
                .filter(summary -> summary.name().equals(name))
                .mapToInt(ServiceSummary::waiting)
                .sum();
    }

    static void assertFails(String code, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(CoordinatorException.class, e -> assertThat(e.code())
                .isEqualTo(code));
    }
}
