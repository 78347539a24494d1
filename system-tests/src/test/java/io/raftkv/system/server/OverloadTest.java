package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sends more work than a shard accepts at once. */
@Timeout(180)
@Tag("full")
class OverloadTest {
    private static final int CLIENTS = 30;
    private static final Set<String> CHANGE_OF_LEADER = Set.of("MOVED", "UNKNOWN");

    @TempDir
    Path folder;

    /** A leader accepts about 16 MB of uncommitted data. */
    @Test
    void noWriteFailsWhenManyClientsSendLargeValuesToOneShard() throws Exception {
        EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
        List<RespClient> clients = new ArrayList<>();
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RoutingClient prober = new RoutingClient()) {
            HostPort leader = cluster.address(cluster.leader(prober, "key0"));
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(Patience.get(
                        RespClient.connect(loops, leader.host(), leader.port(), RespClient.Options.DEFAULT)));
            }
            String value = "v".repeat(1_000_000);
            List<CompletableFuture<RespValue>> replies = new ArrayList<>();
            for (RespClient client : clients) {
                replies.add(client.send("SET", "key" + replies.size() % 4, value));
            }
            for (int i = 0; i < CLIENTS; i++) {
                RespValue reply = Patience.get(replies.get(i));
                if (reply instanceof RespValue.Error error && CHANGE_OF_LEADER.contains(error.code())) {
                    reply = prober.call(leader, "SET", "key" + i % 4, value);
                }
                assertThat(reply).isEqualTo(RespValue.ok());
            }
        } finally {
            clients.forEach(RespClient::close);
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }
}
