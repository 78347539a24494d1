package io.raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.Holder;
import io.raftkv.callback.ServiceClient;
import io.raftkv.testing.RaftKvExtension;
import io.raftkv.testing.TestingCoordinator;
import java.util.List;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** The tests that ShedLock runs against its own providers. */
@Tag("full")
@Timeout(300)
@ExtendWith(RaftKvExtension.class)
// Two tests leave a job for 10 s, which closing the client awaits. In this order they come early.
@TestMethodOrder(MethodOrderer.MethodName.class)
class ShedLockKitTest extends AbstractExtensibleLockProviderIntegrationTest {
    private static ServiceClient client;

    @BeforeAll
    static void connect(TestingCoordinator coordinator) {
        client = ServiceClient.connect(
                coordinator.clientConfig().withService("kit").withSessionTimeoutMs(600_000));
    }

    @AfterAll
    static void close() {
        client.close();
    }

    @Override
    protected ExtensibleLockProvider getLockProvider() {
        return new RaftKvLockProvider(client);
    }

    @Override
    protected void assertLocked(String name) {
        assertThat(locks()).contains(name);
    }

    /** The release of a lock that has expired takes a request. */
    @Override
    protected void assertUnlocked(String name) {
        await().until(() -> !locks().contains(name));
    }

    private static List<String> locks() {
        return client.coordinator().locks("kit").stream().map(Holder::name).toList();
    }
}
