package io.raftkv.system.life;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The other nodes reach a node from the moment at which its port opens. */
@Tag("full")
class StartedNodeIT {
    private static final List<String> OPTIONS = List.of("--insecure");

    private final RedisConf conf = new RedisConf();

    @Test
    void theFirstMessageAndTheFirstLimitArrive(@TempDir Path folder) throws IOException {
        try (Nodes nodes = new Nodes(folder, 3, Ports.take(4), OPTIONS, new Transcript())) {
            nodes.start(conf);
            Node sender = nodes.all().get(0);
            nodes.join(conf);
            Node spare = nodes.all().get(3);
            assertReaches(sender, spare);

            Node member = nodes.all().get(1);
            Node.stop(List.of(member, spare));
            startBesideMessages(sender, member);
            assertReaches(sender, member);

            Node.stop(nodes.all().subList(1, 3)); // So the spare node gets no session.
            startBesideMessages(sender, spare);
            assertReaches(sender, spare);
        }
    }

    private void startBesideMessages(Node sender, Node node) throws IOException {
        try (Client client = new Client(sender.ports.plain())) {
            node.launch(conf, OPTIONS);
            await().pollInterval(Duration.ofMillis(1)).until(() -> {
                client.call("PUBLISH", "unread", "");
                return node.isListening();
            });
        }
    }

    private static void assertReaches(Node sender, Node node) {
        try (Client from = new Client(sender.ports.plain());
                Client subscriber = new Client(node.ports.plain());
                Client reader = new Client(node.ports.plain())) {
            subscriber.call("SUBSCRIBE", node.address());
            assertThat(from.call("PUBLISH", node.address(), "")).isEqualTo(1L);
            from.call("CONFIG", "SET", "maxmemory", "64000000");
            assertThat(reader.setting("maxmemory")).isEqualTo("64000000");
        }
    }
}
