package io.raftkv.kvserver.service;

import static io.raftkv.kvserver.service.RawClient.command;
import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the commands of the plain port travel: a pipeline together, and a single read straight to its shard. */
class PlainBatchesTest {
    private static final int COUNTS = 200;
    private static final String LARGE = "x".repeat(250_000);

    @ParameterizedTest
    @ValueSource(strings = {"INCR n", "LMOVE q q LEFT RIGHT"})
    void aPipelineIsOneEntry(String write) throws Exception {
        try (FakeServer server = new FakeServer(1);
                RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
            client.call("RPUSH", "q", "a", "b");
            int before = server.groups.get(0).proposals();
            client.exchange(Collections.nCopies(200, command(write.split(" "))));
            assertThat(server.groups.get(0).proposals() - before).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HGET h 7", "LINDEX l 7", "LRANGE l 0 1", "ZRANGE z 0 1", "XRANGE x - + COUNT 1"})
    void smallPartsOfLongerValuesDoNotEndAPipeline(String read) throws Exception {
        try (FakeServer server = new FakeServer(1);
                RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
            List<byte[][]> commands = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                String item = i + "x".repeat(100);
                commands.add(command("HSET", "h", "" + i, item));
                commands.add(command("RPUSH", "l", item));
                commands.add(command("ZADD", "z", "" + i, item));
                commands.add(command("XADD", "x", "*", "f", item));
            }
            client.exchange(commands);
            int before = server.groups.get(0).proposals();

            commands.clear();
            for (int i = 0; i < 100; i++) {
                commands.add(command("INCR", "n"));
                commands.add(command(read.split(" ")));
            }
            client.exchange(commands);

            assertThat(server.groups.get(0).proposals() - before).isEqualTo(1);
        }
    }

    /** The first has a huge reply. The second has a short one, but would copy the whole string. */
    @ParameterizedTest
    @CsvSource({"HRANDFIELD h -9223372036854775807, ERR the reply would have", "DIGEST sparse, OOM the read needs"})
    void aHugeReadGetsItsErrorAmongOthers(String read, String error) throws Exception {
        try (FakeServer server = new FakeServer(1);
                RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
            client.call("HSET", "h", "a", "field");
            client.call("SETRANGE", "sparse", "500000000", "x");
            byte[][] small = command("HGET", "h", "a");

            List<RawReply> replies = client.exchange(List.of(small, command(read.split(" ")), small));

            assertThat(replies.get(1).toString()).contains(error);
            assertThat(List.of(replies.get(0), replies.get(2))).containsOnly(client.call("HGET", "h", "a"));
        }
    }

    @Test
    void commandsBehindLargeRepliesDoNotTravelAgainAndAgain() throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 2 << 20));
                RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
            String key = "k".repeat(100);
            client.call("SET", key, "x".repeat(30_000));
            long before = server.groups.get(0).proposedBytes();

            client.exchange(Collections.nCopies(400, command("GETEX", key, "EX", "1000")));

            assertThat(server.groups.get(0).proposedBytes() - before).isLessThan(10 * 400L * 130);
        }
    }

    @ParameterizedTest
    @CsvSource({"GETEX large EX 1000, false", "GET large, false", "GET large;PING, false", "GET large, true"})
    void writesWithLargeRepliesWaitUntilTheClientReads(String withValue, boolean isShared) throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 2 << 20));
                RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
            if (isShared) {
                share(server);
            }
            RespClient other = server.plainClient();
            client.receive(sendWithoutReading(client, withValue, other));
            assertThat(executed(other)).isEqualTo(COUNTS);
        }
    }

    @Test
    void thePartsOfADividedPipelineWaitTogether() throws Exception {
        try (FakeServer server = new FakeServer(2, new Limits(1024, 2 << 20));
                RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
            share(server);
            assertThat(server.call("CONFIG", "SET", "shared-pipeline-order", "key"))
                    .isEqualTo(RespValue.ok());
            RespClient other = server.plainClient();

            client.receive(sendWithoutReading(client, "SET {large}2 1;GET large;MGET a b c d;GET a", other));

            assertThat(executed(other)).isEqualTo(COUNTS);
        }
    }

    @Test
    void readsAtAnotherServerWaitUntilTheClientReads() throws Exception {
        try (FakeServer leader = new FakeServer(1, new Limits(1024, 2 << 20));
                FakeServer server = FakeServer.forwardingTo(leader);
                RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
            RespClient other = server.plainClient();
            get(other.send("SET", "large", LARGE));
            List<byte[][]> commands = repeated("GET large;PING");
            commands.add(command("SET", "last", "1"));

            client.send(commands);
            for (int i = 0; i < commands.size(); i++) {
                assertThat(get(other.send("MGET", "large", "last")).asList()).endsWith(RespValue.nil());
            }

            assertThat(client.receive(commands.size())).noneMatch(RawReply::isError);
        }
    }

    @Test
    void aReadOfSeveralShardsContinuesWhenItsClientReads() throws Exception {
        try (FakeServer server = new FakeServer(4, new Limits(1024, 2 << 20));
                RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
            share(server);
            RespClient other = server.plainClient();
            String value = "x".repeat(50_000);
            get(other.send("MSET", "a", value, "b", value, "c", value, "d", value));

            client.send(repeated("MGET a b c d"));
            for (int i = 0; i < COUNTS; i++) {
                get(other.send("MGET", "a", "b", "c", "d"));
            }

            assertThat(client.receive(COUNTS))
                    .allSatisfy(reply -> assertThat(reply.items()).hasSize(4));
        }
    }

    @Test
    @Tag("full")
    @Tag("soak")
    void aClientMayPauseForLongerThanALeaderMay() throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 2 << 20));
                RawClient reader = new RawClient("RaftKV", server.plainPort(), 2);
                RawClient waiter = new RawClient("RaftKV", server.plainPort(), 2)) {
            RespClient other = server.plainClient();
            get(other.send("SET", "large", LARGE));
            get(other.send("XADD", "stream", "*", "field", "x".repeat(900_000)));

            reader.send(repeated("GET large"));
            waiter.send(repeated("GET large;XREAD BLOCK 0 STREAMS stream 0"));
            Thread.sleep(ShardClient.TIMEOUT_MS + 5_000); // The pause of the clients.

            assertThat(reader.receive(COUNTS)).noneMatch(RawReply::isError);
            for (int i = 0; i < COUNTS; i++) {
                assertThat(waiter.receive(2)).noneMatch(RawReply::isError);
            }
        }
    }

    private static List<byte[][]> repeated(String lines) {
        List<byte[][]> commands = new ArrayList<>();
        for (int i = 0; i < COUNTS; i++) {
            for (String line : lines.split(";")) {
                commands.add(command(line.split(" ")));
            }
        }
        return commands;
    }

    private static void share(FakeServer server) throws Exception {
        assertThat(server.call("RKV.SHARE", "0", "SHARE").asList().get(1).asText())
                .isEqualTo("shared");
    }

    @Test
    void aWriteThatWaitsForItsClientIsNotSkippedWhenTheClientLeaves() throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 2 << 20))) {
            RespClient other = server.plainClient();
            try (RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
                sendWithoutReading(client, "GETEX large EX 1000", other);
            }
            await().until(() -> get(other.send("EXISTS", "last")).asLong() == 1);
            assertThat(executed(other)).isEqualTo(COUNTS);
        }
    }

    /** Sends counts in turn with other commands, and then a last write. Checks that most of them wait, and returns their number. */
    private static int sendWithoutReading(RawClient client, String withValue, RespClient other) throws Exception {
        int inSockets = 60;
        get(other.send("MSET", "large", LARGE, "n", "0"));
        List<byte[][]> commands = repeated("INCR n;" + withValue);
        commands.add(command("SET", "last", "1"));
        client.send(commands);
        for (int i = 0; i < commands.size(); i++) {
            assertThat(executed(other)).isLessThan(inSockets);
        }
        return commands.size();
    }

    private static int executed(RespClient client) throws Exception {
        return Integer.parseInt(get(client.send("GET", "n")).asText());
    }

    @Test
    void aSingleReadFollowsTheLeaderAndKeepsItsPlace() throws Exception {
        try (FakeServer leader = new FakeServer(1);
                FakeServer former = FakeServer.forwardingTo(leader)) {
            get(leader.plainClient().send("SET", "a", "old"));
            FakeGroup group = former.groups.get(0);
            AtomicInteger refusals = new AtomicInteger();
            group.lead(FakeGroup.SELF, 3, true);
            group.failWith(() -> {
                refusals.incrementAndGet();
                return new RaftException.NotLeader(FakeGroup.OTHER);
            });
            RespClient client = former.plainClient();
            CompletableFuture<RespValue> read = client.send("GET", "a");
            await().until(() -> refusals.get() > 1);
            CompletableFuture<RespValue> write = client.send("SET", "a", "new");
            group.lead(FakeGroup.OTHER, 4, false);
            assertThat(get(read)).isEqualTo(RespValue.bulk("old"));
            assertThat(get(write)).isEqualTo(RespValue.ok());
        }
    }
}
