package io.raftkv.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.RespClient;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each process of {@code raftkv node} has a coordinator node, and its clients may try that one first, although it is no member. */
class NoMemberTest {
    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("no-member-test", true));

    @AfterEach
    void close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void aNodeThatOnlyJoinsHoldsNoRequestWhileItSearches(@TempDir Path folder) throws Exception {
        Coordinator.InNode joins =
                new Coordinator.InNode(false, List.of(), CompletableFuture.completedFuture(0L), CommandGate.OPEN);
        try (TestCluster cluster = TestCluster.listed(folder, 1);
                Coordinator node = Coordinator.start(cluster.config(0), new Ledger(32 << 20), joins);
                RespClient client = Patience.get(RespClient.connect(
                        loops, node.address().host(), node.address().port(), RespClient.Options.DEFAULT))) {
            assertThat(Patience.get(client.send("QUERY")).errorMessage())
                    .isEqualTo("NOLEADER this node is no member of the coordinator, and has not found one yet");
        }
    }
}
