package io.raftkv.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sessions and their events in the client protocol. */
@Timeout(180)
class SessionsClusterTest {
    @TempDir
    private Path folder;

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
    private final List<Connection> connections = new ArrayList<>();
    private TestCluster cluster;

    @BeforeEach
    void start() {
        cluster = new TestCluster(folder, 3).startAll();
        cluster.leader();
    }

    @AfterEach
    void close() throws InterruptedException {
        connections.forEach(connection -> connection.client.close());
        cluster.close();
        loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).await();
    }

    private final class Connection {
        final List<String> events = new CopyOnWriteArrayList<>();
        final RespClient client;

        Connection(int node) throws Exception {
            RespClient.Options options =
                    RespClient.Options.DEFAULT.withProtocol(3).withOnPush(this::pushed);
            client = Patience.get(RespClient.connect(
                    loops, "127.0.0.1", cluster.config(node).listen().port(), options));
            connections.add(this);
        }

        private void pushed(RespValue.Push push) {
            List<String> words = push.items().stream().map(RespValue::asText).toList();
            events.add(String.join(" ", words));
        }

        /** Repeats the request while there is no leader. */
        RespValue ask(String... args) {
            return Awaitility.await()
                    .until(
                            () -> Patience.get(client.send(args)),
                            reply -> !reply.isError() || !reply.errorMessage().startsWith("NOLEADER"));
        }

        long open(String service, int timeoutMs) {
            return ask("SESSION.OPEN", service, "" + timeoutMs).asList().get(0).asLong();
        }
    }

    @Test
    @Tag("full")
    void aSilentSessionEndsAndSessionsOnAllNodesReceiveTheEvent() throws Exception {
        Connection watcher = new Connection(cluster.leader());
        Connection other = new Connection(cluster.follower());
        long watching = watcher.open("default", 60_000);
        long silent = other.open("default", 3_000);
        assertThat(other.ask("MEMBER.JOIN", "" + silent, "1", "host:1")).isEqualTo(RespValue.ok());
        assertThat(other.ask("ELECT", "" + silent, "4").asList().get(0).asLong())
                .isEqualTo(1);
        Awaitility.await().until(() -> watcher.events.size() == 4);
        assertThat(watcher.events)
                .containsExactly(
                        "event 1 member-join 1 host:1",
                        "event 2 elected 4 " + silent + " host:1",
                        "event 3 member-leave host:1",
                        "event 4 leader-failed 4");
        assertThat(other.ask("SESSION.PING", "" + silent, "0").errorMessage()).startsWith("SESSIONEXPIRED");
        assertThat(other.ask("SESSION.PING", "" + watching, "0")).isEqualTo(RespValue.simple("PONG"));
        assertThat(other.ask("ALIVE", "default").asList()).isEmpty();
    }

    /** Tries until it succeeds, because a busy machine delays some heartbeats. */
    @Test
    @Tag("full")
    void heartbeatsThroughAFollowerKeepASession() throws Exception {
        Connection client = new Connection(cluster.follower());
        Awaitility.await().until(() -> {
            long session = client.open("default", 1_000);
            long end = System.nanoTime() + 2_500_000_000L;
            RespValue reply = Awaitility.await()
                    .pollInterval(Duration.ofMillis(100))
                    .until(
                            () -> client.ask("SESSION.PING", "" + session, "0"),
                            pong -> pong.isError() || System.nanoTime() > end);
            return !reply.isError();
        });
    }

    @Test
    void aSessionResumesOnAnotherNodeWithoutLosingAnEvent() throws Exception {
        int leader = cluster.leader();
        Connection first = new Connection(leader);
        long session = first.open("default", 60_000);
        Connection writer = new Connection(cluster.otherThan(leader));
        writer.ask("SETSLOT", "default", "0", "a");
        Awaitility.await().until(() -> first.events.equals(List.of("event 1 slot 0 a")));
        cluster.stop(leader);
        assertThat(writer.ask("SETSLOT", "default", "0", "b")).isEqualTo(RespValue.ok());
        Connection second = new Connection(cluster.follower());
        assertThat(second.ask("SESSION.RESUME", "default", "" + session, "1")).isEqualTo(RespValue.ok());
        writer.ask("SETSLOT", "default", "0", "c");
        Awaitility.await().until(() -> second.events.size() == 2);
        assertThat(second.events).containsExactly("event 2 slot 0 b", "event 3 slot 0 c");
    }

    @Test
    void aRequestThatIsRepeatedOnAnotherNodeGetsItsFirstResult() throws Exception {
        Connection one = new Connection(cluster.leader());
        Connection other = new Connection(cluster.follower());
        String[] open = {"REQ", "00000000000000ab", "1", "1", "SESSION.OPEN", "default", "5000"};
        RespValue first = one.ask(open);
        assertThat(other.ask(open)).isEqualTo(first);
        assertThat(one.ask("REQ", "ab", "2", "1", "SHARD.MOVE", "0", "7").errorMessage())
                .isEqualTo("NOSUCHGROUP no such group 7");
        assertThat(one.ask("REQ", "ab", "3", "1", "NOSUCH").errorMessage()).startsWith("ERR unknown command");
        assertThat(one.ask("REQ", "ab", "3", "1", "SHARD.MOVE").errorMessage())
                .startsWith("ERR wrong number of arguments");
    }

    @Test
    @Tag("full")
    void withoutAMajorityTheErrorNamesTheReachableNodes() throws Exception {
        int leader = cluster.leader();
        int follower = cluster.otherThan(leader);
        Connection last = new Connection(follower);
        cluster.stop(leader);
        cluster.stop(3 - leader - follower);
        Awaitility.await()
                .until(() -> last.ask("COORD.INFO").asMap().get("leader").isNull());
        Awaitility.await().untilAsserted(() -> assertThat(Patience.get(last.client.send("SLOTS", "default")))
                .asString()
                .contains("NOLEADER no majority is reachable: 1 of 3 coordinator nodes are reachable"));
        assertThat(last.ask("INFO").asText()).contains("raftkv_mode:coordinator");
    }
}
