package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.script.Script;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes that change nothing are reads: at the cluster port, and at the plain port of the leader and of a follower. */
@Tag("full")
class TriedWritesTest {
    /** More than a server skips after its guess was wrong. */
    private static final int TRAINING = 140;

    private static final int REPEATED = 50;
    /** The entries that a leader may add by itself meanwhile. */
    private static final int OWN_ENTRIES = 5;

    private static EventLoopGroup loops;
    private static TestCluster cluster;
    private static List<RespClient> clients;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-client"));
        cluster = FixedShards.cluster(folder, 3, 1).startAll();
        try (RoutingClient routing = new RoutingClient()) {
            int leader = cluster.leader(routing, "x");
            clients = List.of(
                    connect(cluster.address(leader)),
                    connect(cluster.plain(leader)),
                    connect(cluster.plain((leader + 1) % 3)));
        }
    }

    @AfterAll
    static void stop() {
        clients.forEach(RespClient::close);
        cluster.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private static RespClient connect(HostPort server) throws Exception {
        return Patience.get(RespClient.connect(loops, server.host(), server.port(), RespClient.Options.DEFAULT));
    }

    /** Sends commands one after the other, and returns the last reply. */
    private static RespValue call(RespClient client, String commands) throws Exception {
        RespValue reply = null;
        for (String command : commands.split("; ", -1)) {
            reply = Patience.get(client.send(command.split(" ", -1)));
        }
        return reply;
    }

    private static long logIndex() throws Exception {
        return call(clients.get(0), "ROLE").asList().get(1).asLong();
    }

    /** Returns the entries that the log gets for some repetitions, once the server knows the commands. */
    private static long entriesOf(RespClient client, String commands, RespValue expected) throws Exception {
        long before = 0;
        for (int i = 0; i < TRAINING + REPEATED; i++) {
            before = i == TRAINING ? logIndex() : before;
            assertThat(call(client, commands)).as(commands).isEqualTo(expected);
        }
        return logIndex() - before;
    }

    @Test
    void theyLeaveNoEntry() throws Exception {
        RespValue owner = RespValue.bulk("me");
        for (RespClient client : clients) {
            call(client, "SET lock me");
            assertThat(List.of(
                            entriesOf(client, "RPOP nothing", RespValue.nil()),
                            entriesOf(client, "SET lock you NX PX 1000", RespValue.nil()),
                            entriesOf(client, "EVAL return(redis.call('GET',KEYS[1])) 1 lock", owner),
                            entriesOf(client, "WATCH lock; MULTI; GET lock; EXEC", RespValue.array(owner))))
                    .allMatch(entries -> entries <= OWN_ENTRIES);
        }
    }

    @Test
    void chanceTimeAndMessagesNeedTheLog() throws Exception {
        call(clients.get(0), "SADD one member");
        for (String use : List.of(
                "math.random()",
                "redis.call('TIME')",
                "redis.call('PUBLISH','a','b')",
                "redis.call('SRANDMEMBER','one')")) {
            long before = logIndex();
            for (int i = 0; i < 3; i++) {
                assertThat(call(clients.get(0), "EVAL " + use + "return(1) 1 one"))
                        .isEqualTo(RespValue.integer(1));
            }
            await(use).until(() -> logIndex() >= before + 3); // ROLE may follow the reply.
        }
    }

    @Test
    void aNewScriptIsStored() throws Exception {
        for (int i = 0; i < clients.size(); i++) {
            String script = "return(" + (1_000 + i) + ")";
            RespValue reply = call(clients.get(i), "EVAL " + script + " 1 x");
            String digest = Script.digestOf(script.getBytes(StandardCharsets.US_ASCII));
            // TIME brings the call into the log.
            assertThat(call(clients.get(i), "MULTI; EVALSHA " + digest + " 1 x; TIME; EXEC")
                            .asList()
                            .get(0))
                    .isEqualTo(reply);
        }
    }

    @Test
    void aTryKeepsItsPlaceInAPipeline() throws Exception {
        for (RespClient client : clients) {
            for (int i = 0; i < REPEATED; i++) {
                assertThat(call(client, "RPOP jobs; RPOP jobs")).isEqualTo(RespValue.nil());
                CompletableFuture<RespValue> pushed = client.send("LPUSH", "jobs", "a", "b");
                CompletableFuture<RespValue> popped = client.send("RPOP", "jobs");
                assertThat(Patience.get(pushed)).isEqualTo(RespValue.integer(2));
                assertThat(Patience.get(popped)).isEqualTo(RespValue.bulk("a"));

                popped = client.send("RPOP", "jobs");
                CompletableFuture<RespValue> left = client.send("LLEN", "jobs");
                assertThat(Patience.get(popped)).isEqualTo(RespValue.bulk("b"));
                assertThat(Patience.get(left)).isEqualTo(RespValue.integer(0));
            }
        }
    }
}
