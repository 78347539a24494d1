package io.raftkv.kvserver.service;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.kvserver.cluster.ClusterFiles;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Commands of clients without cluster support that wait for their keys at another server. */
@Timeout(180)
class ForwardedWaitingTest {
    private EventLoopGroup loops;
    private FakeLeader leader;
    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-leader", true));
        leader = new FakeLeader(loops);
        server = new FakeServer(1, new Limits(1024, 64 * 1024), 1 << 30, leader.address());
        server.groups.get(0).lead(FakeGroup.OTHER, 2, false);
    }

    @AfterEach
    void stop() {
        server.close();
        leader.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** Ends the waiting of the only client that waits, as a server does that stops. */
    private void unblock() throws Exception {
        RespClient other = server.client();
        String id = get(other.send("CLIENT", "LIST"))
                .asText()
                .lines()
                .filter(line -> line.contains(" flags=b "))
                .findFirst()
                .orElseThrow()
                .replaceAll("^id=(\\d+) .*", "$1");
        assertThat(get(other.send("CLIENT", "UNBLOCK", id))).isEqualTo(RespValue.integer(1));
    }

    /** The end must not overtake the command, also while the server still connects to the next leader. */
    @Test
    void theEndOfTheWaitingFollowsTheCommand() throws Exception {
        CompletableFuture<RespValue> popped = server.plainClient().send("BLPOP", "l", "0");
        leader.greet();
        FakeLeader.Received open = leader.next();
        assertThat(open.command()).isEqualTo("RKV.FORWARD 0 OPEN");
        open.reply().bulk(RespValue.bulk("1-1").toBytes());
        leader.next().connection().close();

        FakeLeader.Received hello = leader.next();
        unblock();
        hello.reply().ok();
        FakeLeader.Received wait = leader.next();
        assertThat(wait.command()).startsWith("RKV.FORWARD 0 WAIT 1 1-1 1 1 ").endsWith(" 1 3 blpop l 0");
        wait.reply().ok();
        FakeLeader.Received end = leader.next();
        assertThat(end.command()).isEqualTo("RKV.FORWARD 0 END 1");
        end.reply().ok();
        assertThat(popped).isNotDone();
        end.push(1, RespValue.nullArray());
        assertThat(get(popped).isNull()).isTrue();
    }

    /** Otherwise the client would miss the entries between two attempts. */
    @Test
    void theLastIdOfAStreamIsThatOfTheFirstAttempt() throws Exception {
        CompletableFuture<RespValue> read = server.plainClient().send("XREAD", "BLOCK", "0", "STREAMS", "s", "$");
        leader.greet();
        FakeLeader.Received fix = leader.next();
        assertThat(fix.command()).isEqualTo("RKV.FORWARD 0 FIX 1 6 xread BLOCK 0 STREAMS s $");
        List<RespValue> args = List.of("XREAD", "BLOCK", "0", "STREAMS", "s", "5-1").stream()
                .map(RespValue::bulk)
                .toList();
        fix.reply().bulk(RespValue.array(args).toBytes());
        for (int attempt = 0; attempt < 2; attempt++) {
            FakeLeader.Received wait = leader.next();
            assertThat(wait.command()).contains(" WAIT 1 ").endsWith(" xread BLOCK 0 STREAMS s 5-1");
            wait.connection().close();
            leader.greet();
        }
        FakeLeader.Received wait = leader.next();
        wait.reply().ok();
        wait.push(1, RespValue.bulk("entries"));
        assertThat(get(read)).isEqualTo(RespValue.bulk("entries"));
    }

    /** A large reply takes memory only if the client may have it. */
    @Test
    void aLargeReplyIsReservedBeforeItIsSent() throws Exception {
        CompletableFuture<RespValue> value = server.plainClient().send("GET", "a");
        leader.greet();
        FakeLeader.Received first = leader.next();
        assertThat(first.command()).isEqualTo("RKV.FORWARD 0 READ 1048576 1 2 get a");
        first.reply().error("LARGE 2000000");
        FakeLeader.Received second = leader.next();
        assertThat(second.command()).isEqualTo("RKV.FORWARD 0 READ 2000000 1 2 get a");
        second.reply().error("LARGE " + Long.MAX_VALUE); // The value has grown.
        assertThat(get(value).errorMessage()).startsWith("ERR the reply would have 9223372036854775807 bytes");
    }

    /** Each client with a cache has such a connection. */
    @Test
    @Tag("full")
    void anIdleConnectionIsTestedOnlyNowAndThen() throws Exception {
        RespClient client = server.client(server.plainPort(), RespClient.Options.DEFAULT.withProtocol(3));
        get(client.send("CLIENT", "TRACKING", "ON"));
        CompletableFuture<RespValue> value = client.send("GET", "a");
        leader.greet();
        FakeLeader.Received track = leader.next();
        assertThat(track.command()).isEqualTo("RKV.FORWARD 0 TRACK 0");
        track.reply().ok();
        leader.next().reply().bulk(RespValue.array(RespValue.bulk("1")).toBytes());
        assertThat(get(value)).isEqualTo(RespValue.bulk("1"));
        FakeLeader.Received test = leader.next();
        assertThat(test.command()).isEqualTo("PING");
        test.reply().ok();
        assertThat(leader.isLeftAlone()).isTrue();
    }

    /** Waits for an element of list {@code l}, on a connection of its own. The queue gets the result. */
    private BlockingQueue<RespValue.Push> popForwarded(String session, boolean isRepeated, long timeoutMs)
            throws Exception {
        BlockingQueue<RespValue.Push> results = new LinkedBlockingQueue<>();
        RespClient client = server.client(
                server.port(), RespClient.Options.DEFAULT.withProtocol(3).withOnPush(results::add));
        String wait =
                "RKV.FORWARD 0 WAIT 1 %s 1 %d 0 %d 1 3 BLPOP l 0".formatted(session, isRepeated ? 1 : 0, timeoutMs);
        assertThat(get(client.send(wait.split(" ")))).isEqualTo(RespValue.ok());
        return results;
    }

    private String openSession() throws Exception {
        server.groups.get(0).lead(FakeGroup.SELF, 3, true);
        RespValue.Bulk session = (RespValue.Bulk) get(server.client().send("RKV.FORWARD", "0", "OPEN"));
        return RespValue.ofBytes(session.bytes()).asText();
    }

    private static RespValue.Push next(BlockingQueue<RespValue.Push> results) throws InterruptedException {
        return Objects.requireNonNull(results.poll(30, TimeUnit.SECONDS), "no result");
    }

    /** Otherwise the element would be lost, because the key has nothing more for the repeated command. */
    @Test
    void aResultThatWasLostWithItsConnectionIsSentAgain() throws Exception {
        String session = openSession();
        get(server.plainClient().send("RPUSH", "l", "a"));
        RespValue.Push result = next(popForwarded(session, false, 10_000));
        assertThat(get(server.plainClient().send("LLEN", "l"))).isEqualTo(RespValue.integer(0));
        assertThat(next(popForwarded(session, true, 10_000))).isEqualTo(result);
    }

    /** The leader may notice much later than the client's server that a connection was lost. */
    @Test
    void aRequestWhoseConnectionWasLostTakesNothingAfterTheNextOne() throws Exception {
        String session = openSession();
        BlockingQueue<RespValue.Push> lost = popForwarded(session, false, 100_000);
        RespValue.Push timeOut = next(popForwarded(session, true, 1));
        get(server.plainClient().send("RPUSH", "l", "a"));
        assertThat(next(lost)).isEqualTo(timeOut);
        assertThat(get(server.plainClient().send("LLEN", "l"))).isEqualTo(RespValue.integer(1));
    }

    /** A client that waited at another leader, or for longer than one request takes, keeps its place. */
    @Test
    void theLongestWaitingClientIsServedFirst() throws Exception {
        String wait = "RKV.FORWARD 0 WAIT %d " + openSession() + " %d 0 %d 10000 1 3 BLPOP l 0";
        BlockingQueue<RespValue.Push> results = new LinkedBlockingQueue<>();
        RespClient forwarding = server.client(
                server.port(), RespClient.Options.DEFAULT.withProtocol(3).withOnPush(results::add));
        for (int id = 1; id <= 3; id++) {
            int waitedMs = id == 2 ? 60_000 : 0;
            assertThat(get(forwarding.send(wait.formatted(id, id, waitedMs).split(" "))))
                    .isEqualTo(RespValue.ok());
        }
        await().until(() -> server.table.groups().get(0).blockedRequests() == 3);
        get(server.plainClient().send("RPUSH", "l", "a"));
        assertThat(next(results).items().get(1)).isEqualTo(RespValue.integer(2));
    }

    /** A server that hangs, such as one that has just started, may be the last one that a redirection has named. */
    @Test
    void aLaterLeaderGetsTheWorkOfAServerThatHangs() throws Exception {
        server.table.remove(server.table.group(0));
        try (FakeLeader hanging = new FakeLeader(loops);
                FakeLeader later = new FakeLeader(loops)) {
            CompletableFuture<RespValue> value = server.plainClient().send("GET", "a");
            leader.greet();
            leader.next().reply().error("MOVED 0 " + hanging.address());
            hanging.greet();
            assertThat(hanging.next().command()).contains(" READ ");

            ClusterFiles.register(server.table, 0, later.address());
            later.greet();
            later.next().reply().bulk(RespValue.array(RespValue.bulk("1")).toBytes());
            assertThat(get(value)).isEqualTo(RespValue.bulk("1"));
        }
    }

    /** The former leader may lead again, although it has transferred its leadership to a server that hangs. */
    @Test
    @Tag("full")
    void theFormerLeaderIsAskedAgain() throws Exception {
        server.table.remove(server.table.group(0));
        try (FakeLeader hanging = new FakeLeader(loops)) {
            CompletableFuture<RespValue> value = server.plainClient().send("GET", "a");
            leader.greet();
            leader.next().reply().error("MOVED 0 " + hanging.address());
            hanging.greet();
            assertThat(hanging.next().command()).contains(" READ ");
            leader.greet();
            leader.next().reply().bulk(RespValue.array(RespValue.bulk("1")).toBytes());
            assertThat(get(value)).isEqualTo(RespValue.bulk("1"));
        }
    }
}
