package io.raftkv.examples.callback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.Leadership;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.ServiceClient;
import io.raftkv.testing.RaftKvExtension;
import io.raftkv.testing.TestingCoordinator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@Timeout(180)
@ExtendWith(RaftKvExtension.class)
class LeaderServiceTest {
    private static final String SERVICE = "leader-example";

    /** An instance and its output. */
    private static final class Instance implements AutoCloseable {
        private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
        private final LeaderService service;

        Instance(ClientConfig config, int index, String address) {
            service = new LeaderService(index, address, new PrintStream(printed, true, StandardCharsets.UTF_8));
            service.start(config);
        }

        void prints(String... lines) {
            await().untilAsserted(() ->
                    assertThat(printed.toString(StandardCharsets.UTF_8).lines()).containsExactly(lines));
        }

        void leave() {
            service.close();
        }

        @Override
        public void close() {
            leave();
        }
    }

    @Test
    void theNextInstanceTakesOverWhenTheLeaderLeaves(TestingCoordinator coordinator) {
        ClientConfig config = coordinator
                .clientConfig()
                .withService(SERVICE)
                .withSessionTimeoutMs(60_000); // No instance leaves by itself.
        try (Instance a = new Instance(config, 0, "127.0.0.1:9000");
                CoordinatorClient client = CoordinatorClient.open(config)) {
            a.prints("onBecomeLeader: I lead in epoch 1", "onSlotChanged: slot 0 is 127.0.0.1:9000");
            try (Instance b = new Instance(config, 1, "127.0.0.1:9001")) {
                b.prints("onSelectLeaderFailed: the service has epoch 1");
                a.prints(
                        "onBecomeLeader: I lead in epoch 1",
                        "onSlotChanged: slot 0 is 127.0.0.1:9000",
                        "onMemberJoin: 127.0.0.1:9001 with index 1");
                a.leave();
                b.prints(
                        "onSelectLeaderFailed: the service has epoch 1",
                        "onMemberLeave: 127.0.0.1:9000",
                        "onLeaderFailed: the leader of epoch 1 left",
                        "onBecomeLeader: I lead in epoch 2",
                        "onSlotChanged: slot 0 is 127.0.0.1:9001");
                assertThat(client.slots(SERVICE)).containsExactly("127.0.0.1:9001");
                assertThat(client.alive(SERVICE)).containsExactly("127.0.0.1:9001");
            }
            try (Instance c = new Instance(config, 0, "127.0.0.1:9000")) {
                c.prints(
                        "onSelectLeaderFailed: the service has epoch 2",
                        "onBecomeLeader: I lead in epoch 3",
                        "onSlotChanged: slot 0 is 127.0.0.1:9000");
            }
        }
    }

    @Test
    void workersElectALeaderAtEachStart(TestingCoordinator coordinator) throws IOException {
        Path settings =
                Files.writeString(coordinator.configFile(), "sessionTimeoutMs: 60000", StandardOpenOption.APPEND);
        System.setProperty("raftkv.config", settings.toString());
        try {
            for (int epoch = 1; epoch <= 2; epoch++) {
                Worker worker = new Worker();
                try (RaftClient client = worker.client) {
                    worker.start(0, "127.0.0.1:9000");
                    Leadership own = new Leadership(epoch, client.sessionId());
                    await().until(() -> client.leadership().equals(own));
                }
            }
        } finally {
            System.clearProperty("raftkv.config");
        }
    }

    @Test
    void theRecipesWork(TestingCoordinator coordinator) throws Exception {
        try (ServiceClient service =
                ServiceClient.connect(coordinator.clientConfig().withSessionTimeoutMs(60_000))) {
            List<String> leaders = new CopyOnWriteArrayList<>();
            Runnable job =
                    () -> leaders.add(service.leader("scheduler").orElseThrow().label());
            Recipes.lead(service, "a:1", new LinkedBlockingQueue<>(List.of(job, job)));
            await().untilAsserted(() -> assertThat(leaders).containsExactly("a:1", "a:1"));
            assertThat(Recipes.register(service, "a:1")).containsExactly("a:1");
            Recipes.pay(service);
            assertThat(service.slots().get(7).orElseThrow().text()).isEqualTo("paid");
            assertThat(Recipes.useSlots(service, "a:1")).isEqualTo("worker 0 has raised the limit");
        }
    }

    @Test
    void theManualAndTheReadmeShowCodeThatIsCompiled() throws IOException {
        Path sources = Path.of("src/main/java/io/raftkv/examples/callback");
        String compiled =
                Files.readString(sources.resolve("Worker.java")) + Files.readString(sources.resolve("Recipes.java"));
        String pages = Files.readString(Path.of("../docs/libraries/callback-api.md"))
                + Files.readString(Path.of("../README.md"));
        assertThat(Pattern.compile("(?s)```java(.*?)```")
                        .matcher(pages)
                        .results()
                        .map(block -> block.group(1)))
                .filteredOn(code -> !code.contains("KvClient"))
                .hasSize(6)
                .allSatisfy(code -> assertThat(compiled).containsIgnoringWhitespaces(code));
    }

    @Test
    void saysHowItIsCalled() {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(err, true, StandardCharsets.UTF_8);
        assertThat(LeaderService.run(new String[] {"nonsense", "0", "a:1"}, stream, stream))
                .isEqualTo(2);
        assertThat(LeaderService.run(new String[0], stream, stream)).isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("usage: LeaderService coordinators index address; ");
    }
}
