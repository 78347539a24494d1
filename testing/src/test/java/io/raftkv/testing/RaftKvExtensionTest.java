package io.raftkv.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs the nested classes as JUnit runs the tests of a user. */
@Timeout(180)
@Tag("full")
class RaftKvExtensionTest {
    private static final List<TestingCoordinator> SEEN = new ArrayList<>();

    private static void see(TestingCoordinator coordinator) {
        assertThat(coordinator.configFile()).exists();
        SEEN.add(coordinator);
    }

    private static List<String> failuresOf(Class<?> tests) {
        SEEN.clear();
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(tests))
                                .build(),
                        listener);
        assertThat(SEEN)
                .allSatisfy(coordinator -> assertThat(coordinator.configFile()).doesNotExist());
        return listener.getSummary().getFailures().stream()
                .map(TestExecutionSummary.Failure::getException)
                .map(Throwable::getMessage)
                .toList();
    }

    @ExtendWith(RaftKvExtension.class)
    static class OwnServers {
        @BeforeEach
        @AfterEach
        void around(TestingCoordinator coordinator) {
            see(coordinator);
        }

        @Test
        void fails(TestingCoordinator coordinator) {
            see(coordinator);
            throw new AssertionError("planted");
        }

        @Test
        void failsWithTheCoordinatorOfItsCluster(TestingCoordinator coordinator, TestingCluster cluster) {
            assertThat(cluster.coordinator()).isSameAs(coordinator);
            fails(coordinator);
        }
    }

    @Test
    void eachTestHasServersOfItsOwnThatEndAlsoAfterAFailure() {
        assertThat(failuresOf(OwnServers.class)).containsExactly("planted", "planted");
        assertThat(SEEN).hasSize(6);
        assertThat(SEEN.subList(0, 3)).containsOnly(SEEN.get(0));
        assertThat(SEEN.subList(3, 6)).containsOnly(SEEN.get(3)).doesNotContain(SEEN.get(0));
    }

    @ExtendWith(RaftKvExtension.class)
    static class SharedServers {
        @BeforeAll
        static void first(TestingCoordinator coordinator) {
            see(coordinator);
        }

        @RepeatedTest(2)
        void passes(TestingCoordinator coordinator) {
            see(coordinator);
        }

        @Test
        void wantsAnotherSize(@Nodes(3) TestingCoordinator coordinator) {
            see(coordinator);
        }
    }

    @ExtendWith(RaftKvExtension.class)
    static class SharedCluster {
        @BeforeAll
        static void first(TestingCluster cluster) {
            see(cluster.coordinator());
        }

        @RepeatedTest(2)
        void getsItsCoordinator(TestingCoordinator coordinator) {
            assertThat(coordinator).isSameAs(SEEN.get(0));
            see(coordinator);
        }

        @Test
        void wantsAnotherSize(@Nodes(3) TestingCoordinator coordinator) {
            assertThat(coordinator.addresses().split(",")).hasSize(3);
            see(coordinator);
        }
    }

    @Test
    void aCoordinatorOfAnotherSizeStartsBesideTheClusterOfTheClass() {
        assertThat(failuresOf(SharedCluster.class)).isEmpty();
        assertThat(SEEN).hasSize(4);
    }

    @Test
    void aClassCanShareItsServers() {
        assertThat(failuresOf(SharedServers.class)).singleElement().asString().contains("@Nodes(3) comes too late");
        assertThat(SEEN).hasSize(3).containsOnly(SEEN.get(0));
    }
}
