package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.NodeProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Many clients read long lists in transactions and scripts, through all servers and both ports. These results pass the log. */
@Tag("full")
@Tag("alone")
@Tag("soak")
class LargeResultsIT {
    private static final String SCRIPT = "return redis.call('lrange', KEYS[1], 0, -1)";
    private static final List<Integer> DATABASES = List.of(Place.CLUSTER, 0, 1);
    private static final int PUSHES = 50;
    private static final int JOB_BYTES = 8_000_000;
    private static final int PART_BYTES = 200_000;

    private final AtomicInteger replies = new AtomicInteger();
    private final AtomicInteger refusals = new AtomicInteger();

    @ParameterizedTest
    @CsvSource({"memory, 1000000, 7", "rocksdb, 1000000, 7", "memory, 1000, 13000", "rocksdb, 1000, 13000"})
    void eachClientGetsItsResultOrARefusal(String engine, int elements, int length, @TempDir Path folder)
            throws Exception {
        try (Cluster cluster =
                        new Cluster(new Setup(256, 256, engine, "noeviction", 4, "spread", 2, "", false), folder);
                Load load = new Load(cluster, new SplittableRandom(1))) {
            cluster.start();
            byte[] element = Writers.value(length);
            for (int database : DATABASES) {
                Place place = new Place(load.focus(), database, "");
                for (int i = 0; i < PUSHES; i++) {
                    cluster.run(place, "RPUSH", place.key(""), Collections.nCopies(elements / PUSHES, element));
                }
            }
            cluster.awaitShards();
            long before = dataBytes(load.focus());
            RespValue list = RespValue.array(Collections.nCopies(elements, RespValue.bulk(element)));
            for (int server : cluster.group()) {
                for (int database : DATABASES) {
                    Place place = new Place(server, database, "");
                    load.operate(random -> read(place, list, false));
                    load.operate(random -> read(place, list, server == load.focus()));
                }
            }

            load.start();
            load.stop();

            cluster.assertNeverOutOfMemory();
            assertThat(replies).hasPositiveValue();
            cluster.awaitShards();
            await("the sessions have dropped the results").until(() -> dataBytes(load.focus()) < before + (4 << 20));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "memory, 150, 5, 150",
        "memory, 150, 30, 75",
        "memory, 6, 600, 0",
        "rocksdb, 150, 30, 75",
        "rocksdb, 6, 400, 1"
    })
    void aBurstOfResultsEndsNoServer(String engine, int clients, int items, int leastReplies, @TempDir Path folder)
            throws Exception {
        String script = "local s, t = string.rep('x', 1e5), {} for i = 1, ARGV[1] do t[i] = s end"
                + " redis.call('pexpire', KEYS[1], 1e6) return t";
        try (Cluster cluster =
                        new Cluster(new Setup(256, 256, engine, "noeviction", 4, "spread", 8, "", false), folder);
                Load load = new Load(cluster, new SplittableRandom(1))) {
            cluster.start();
            Place data = new Place(load.focus(), 0, "");
            for (int i = 0; i < 10 * clients; i++) { // The many clients meet nearly full servers.
                cluster.run(data, "SET", data.key("" + i), Writers.value(100_000));
            }
            for (int i = 0; i < clients; i++) {
                Place place = new Place(cluster.group().get(i % cluster.group().size()), 0, "");
                load.operate(random -> {
                    try (Connection connection = place.connect()) {
                        RespValue reply = connection.call("EVAL", script, 1, place.key("0"), items);
                        assertThat(reply.isError() || reply.asList().size() == items)
                                .isTrue();
                        (reply.isError() ? refusals : replies).incrementAndGet();
                    }
                });
            }

            load.start();
            load.stop();

            cluster.assertNeverOutOfMemory();
            assertThat(replies).hasValue(clients - refusals.get());
            assertThat(replies).hasValueGreaterThanOrEqualTo(leastReplies);
            cluster.awaitShards();
        }
    }

    /** The last server of the third row has no room for what its leader allows. */
    @ParameterizedTest
    @CsvSource({"memory, 256, APPEND, GETEX", "rocksdb, 256, RPUSH, LPOP", "memory, 1024, RPUSH, LPOP"})
    void theResultOfOneCommandEndsNoServer(String engine, int heapMb, String add, String take, @TempDir Path folder)
            throws Exception {
        try (Cluster cluster =
                new Cluster(new Setup(heapMb, 256, engine, "noeviction", 1, "spread", 2, "", false), folder)) {
            cluster.start();
            Place data = new Place(cluster.group().get(0), 0, "");
            for (int parts : List.of(100, 250, 500)) {
                cluster.run(data, "DEL", "k");
                for (int i = 0; i < parts; i++) {
                    cluster.run(data, add, "k", Writers.value(PART_BYTES));
                }
                try (Connection client = data.connect()) {
                    RespValue reply = client.call(take, "k", take.equals("LPOP") ? parts : "PERSIST");
                    if (reply.isError()) {
                        assertThat(reply.errorMessage()).endsWith("nothing was changed");
                    } else {
                        assertThat(reply.heapBytes()).isGreaterThan((long) parts * PART_BYTES);
                        replies.incrementAndGet();
                    }
                }
            }
            cluster.run(data, "DEL", "k");
            cluster.awaitShards();
            cluster.assertNeverOutOfMemory();
            assertThat(replies).hasPositiveValue();
        }
    }

    /** A region of the collector holds three, two or one of these values, and the rest of it stays empty. */
    @ParameterizedTest
    @ValueSource(ints = {262_144, 350_000, 530_000})
    void valuesThatFillNoRegionEndNoNode(int length, @TempDir Path folder) throws Exception {
        try (NodeProcess node = new NodeProcess(folder.resolve("node"))) {
            node.launchWith("-Xmx160m", Build.PRESENT);
            node.awaitStart();
            try (Connection client = new Connection(node.plainPort)) {
                for (String step : List.of("t[i] = s .. i", "redis.call('rpush', 'k', s)")) {
                    String script = "local s, t = string.rep('x', ARGV[1]), {} for i = 1, 1e6 do " + step + " end";
                    assertThat(client.call("EVAL", script, 0, length).errorMessage())
                            .startsWith("OOM");
                }
                int elements = 75 * ((1 << 20) / (length + 16));
                for (int i = 0; i < elements; i++) {
                    client.require("RPUSH", "k", Writers.value(length));
                }
                assertThat(client.call("LPOP", "k", elements).errorMessage()).startsWith("OOM");
                assertThat(client.call("LLEN", "k").asLong()).isEqualTo(elements);
                client.require("DEL", "k");
                client.require("HSET", "k", "f", Writers.value(length));
                String reads = "local t = {} for i = 1, ARGV[1] do t[i] = 'f' end redis.call('hset', 'k', 'x', 1)"
                        + " redis.call('hgetex', 'k', 'fields', #t, unpack(t))";
                assertThat(client.call("EVAL", reads, 0, 2 * elements + 10).errorMessage())
                        .startsWith("OOM");
            }
            node.assertHealthy();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void theResultsOfManyShardsEndNoServer(String engine, @TempDir Path folder) throws Exception {
        int keys = 16;
        try (Cluster cluster =
                new Cluster(new Setup(256, 256, engine, "noeviction", 8, "spread", 2, "", false), folder)) {
            cluster.start();
            try (Connection client = new Connection(cluster.group().get(0))) {
                client.require("RKV.ACROSS");
                for (int key = 0; key < keys; key++) {
                    client.require("SET", "key" + key, Writers.value(1_000_000));
                }
                for (int reads : List.of(1, 6, 9)) {
                    client.require("MULTI");
                    for (int i = 0; i < reads * keys; i++) {
                        client.require("GETEX", "key" + i % keys, "EX", 9_999);
                    }
                    RespValue reply = client.call("EXEC");
                    assertThat(reply.isError())
                            .as("refusal of %d MB", reads * keys)
                            .isEqualTo(reads > 1);
                }
            }
            cluster.awaitShards();
            cluster.assertNeverOutOfMemory();
        }
    }

    @Test
    void workersTakeEachOfTheLargestJobsFromFullServers(@TempDir Path folder) throws Exception {
        int jobs = 9;
        try (Cluster cluster =
                        new Cluster(new Setup(256, 256, "memory", "noeviction", 4, "spread", 2, "", false), folder);
                Load load = new Load(cluster, new SplittableRandom(1))) {
            cluster.start();
            Place data = new Place(load.focus(), 0, "");
            for (int i = 0; i < jobs; i++) {
                cluster.run(data, "RPUSH", data.key(""), Writers.value(JOB_BYTES));
            }
            try (Connection filler = data.connect()) {
                RespValue reply;
                do {
                    reply = filler.call("RPUSH", "rest", Writers.value(200_000));
                } while (!reply.isError());
                assertThat(reply.errorMessage()).startsWith("OOM");
            }
            for (int i = 0; i < jobs; i++) {
                Place place = new Place(cluster.group().get(i % cluster.group().size()), 0, "");
                load.operate(random -> takeJob(place));
            }

            load.start();
            load.stop();

            cluster.assertNeverOutOfMemory();
            assertThat(replies).hasValue(jobs);
        }
    }

    @Test
    void anIncompleteRequestGivesWayToPoppedElements(@TempDir Path folder) throws Exception {
        try (Cluster cluster =
                new Cluster(new Setup(256, 256, "memory", "noeviction", 1, "spread", 2, "", false), folder)) {
            cluster.start();
            Place queue = new Place(follower(cluster), 0, "");
            push(cluster, queue, "jobs", 80);
            push(cluster, queue, "rest", 640);
            try (Connection uploader = queue.connect();
                    Connection worker = queue.connect()) {
                uploader.sendPart("upload", JOB_BYTES, new byte[0]);
                await("the heap of the upload").until(() -> accountBytes(queue.server(), "plain_clients") > JOB_BYTES);

                assertThat(worker.require("LPOP", "jobs", 80).asList().size()).isEqualTo(80);

                uploader.write("x".repeat(JOB_BYTES) + "\r\n");
                uploader.flush();
                assertThat(uploader.read().errorMessage()).startsWith("OOM there is no memory for the request");
                assertThat(uploader.require("EXISTS", "upload").asLong()).isZero();
            }
            cluster.assertNeverOutOfMemory();
        }
    }

    /** Open transactions take the heap that the result needs at the server of the worker. */
    @Test
    void aPopWaitsForHeapBeyondTheTimeOutOfItsServer(@TempDir Path folder) throws Exception {
        int jobs = 180;
        try (Cluster cluster =
                new Cluster(new Setup(512, 512, "memory", "noeviction", 1, "spread", 2, "", false), folder)) {
            cluster.start();
            Place large = new Place(cluster.group().getFirst(), 0, "");
            Place small = new Place(cluster.startGuest(128), 0, "");
            List<Connection> holders = new ArrayList<>();
            try (Connection worker = small.connect()) {
                push(cluster, large, "jobs", jobs);
                while (accountBytes(small.server(), "transactions") < 40_000_000) {
                    Connection holder = small.connect();
                    holders.add(holder);
                    holder.require("MULTI");
                    holder.require("SET", "key", Writers.value(1_000_000));
                }

                worker.send("LPOP", "jobs", jobs).flush();
                await("the pop").until(() -> cluster.run(large, "LLEN", "jobs").asLong() == 0);
                await("a worker without a reply")
                        .during(Duration.ofSeconds(65))
                        .atMost(Duration.ofSeconds(70))
                        .until(() -> !worker.hasInput());
                holders.forEach(Connection::close);

                assertThat(worker.read().asList().size()).isEqualTo(jobs);
            } finally {
                holders.forEach(Connection::close);
            }
            cluster.assertNeverOutOfMemory();
        }
    }

    @Test
    void aPopThatWaitsForRoomIsDroppedWithAllLaterWritesIfItsClientLeaves(@TempDir Path folder) throws Exception {
        try (Cluster cluster =
                new Cluster(new Setup(256, 256, "memory", "noeviction", 1, "spread", 2, "", false), folder)) {
            cluster.start();
            Place queue = new Place(cluster.group().get(0), 0, "");
            Place silent = new Place(queue.server(), Place.CLUSTER, "a");
            String key = silent.key("");
            cluster.run(queue, "RPUSH", "jobs", Writers.value(100_000));
            cluster.run(silent, "SET", key, Writers.value(JOB_BYTES));
            try (Connection holder = silent.connect().tolerate("BUSY")) {
                await("full sessions").until(() -> {
                    String session = holder.require("RKV.SESSION", "OPEN", key).asText();
                    return holder.call("RKV.ONCE", key, session, 1, 1, "GETEX", key)
                            .isError();
                });
            }

            try (Socket worker = new Socket(InetAddress.getLoopbackAddress(), Cluster.plainPort(queue.server()))) {
                worker.getOutputStream()
                        .write("LPOP jobs\r\nMULTI\r\nDEL jobs\r\nEXEC\r\n".getBytes(StandardCharsets.UTF_8));
                worker.shutdownOutput();
                assertThat(worker.getInputStream().readNBytes(1_000))
                        .asString()
                        .contains("not executed", "has left")
                        .doesNotContain(":1");
            }

            assertThat(((RespValue.Bulk) cluster.run(queue, "LPOP", "jobs")).bytes().length)
                    .isEqualTo(100_000);
        }
    }

    @Test
    void resultsOfCommandsOnTheServerEndNoServer(@TempDir Path folder) throws Exception {
        int clients = 50;
        int commands = 150;
        try (Cluster cluster =
                        new Cluster(new Setup(128, 128, "memory", "noeviction", 4, "spread", 2, "", false), folder);
                Load load = new Load(cluster, new SplittableRandom(1))) {
            cluster.start();
            for (int i = 0; i < clients; i++) {
                load.operate(random -> {
                    try (Connection connection = new Place(load.focus(), 0, "").connect()) {
                        connection.tolerate("ERR .* replies of this transaction");
                        connection.require("CLIENT", "SETNAME", "n".repeat(500));
                        connection.require("MULTI");
                        for (int j = 0; j < commands; j++) {
                            connection.require("CLIENT", "LIST");
                        }
                        assertThat(connection.require("EXEC").asList().size()).isEqualTo(commands);
                        replies.incrementAndGet();
                    }
                });
            }

            load.start();
            load.stop();

            cluster.assertNeverOutOfMemory();
            assertThat(replies).hasValue(clients);
        }
    }

    private static void push(Cluster cluster, Place place, String key, int parts) {
        for (int i = 0; i < parts; i++) {
            cluster.run(place, "RPUSH", key, Writers.value(PART_BYTES));
        }
    }

    private static int follower(Cluster cluster) throws IOException {
        for (int server : cluster.group()) {
            try (Connection connection = new Connection(server)) {
                if (connection.call("GET", "key").isError()) {
                    return server;
                }
            }
        }
        throw new AssertionError("no server redirects");
    }

    private static long accountBytes(int server, String account) throws IOException {
        return Long.parseLong(Cluster.info(server, "memory").get("mem_account_" + account));
    }

    private void takeJob(Place place) throws IOException {
        try (Connection worker = place.connect()) {
            RespValue job = await("a job")
                    .until(
                            () -> worker.call("EVAL", "return redis.call('lpop', KEYS[1])", 1, place.key("")),
                            reply -> !reply.isError());
            assertThat(((RespValue.Bulk) job).bytes().length).isEqualTo(JOB_BYTES);
            replies.incrementAndGet();
        }
    }

    private void read(Place place, RespValue list, boolean isScript) throws IOException {
        try (Connection connection = place.connect()) {
            RespValue reply = isScript
                    ? connection.call("EVAL", SCRIPT, 1, place.key(""))
                    : readInTransaction(connection, place.key(""));
            if (!reply.isError()) { // The connection accepts only refusals as errors.
                assertThat(list.equals(isScript ? reply : reply.asList().get(0)))
                        .as("the list is whole")
                        .isTrue();
                replies.incrementAndGet();
            }
        }
    }

    /** After an election, the cluster port redirects the command instead of queuing it. */
    private static RespValue readInTransaction(Connection connection, String key) throws IOException {
        connection.require("MULTI");
        RespValue queued = connection.call("LRANGE", key, 0, -1);
        RespValue reply = connection.call("EXEC");
        if (queued.isError()) {
            assertThat(queued.errorMessage()).matches("(MOVED|TRYAGAIN|CLUSTERDOWN) .*");
            assertThat(reply.errorMessage()).startsWith("EXECABORT");
        }
        return reply;
    }

    private static long dataBytes(int server) throws IOException {
        return accountBytes(server, "data");
    }
}
