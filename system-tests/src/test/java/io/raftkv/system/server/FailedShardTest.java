package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.KeySlot;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.log.LogInspection;
import io.raftkv.raft.log.RecoveredGroup;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.repair.CommandSkip;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A write of an unknown release stops only its shard. */
@Timeout(180)
class FailedShardTest {
    /** Shard 0 in generation 1. */
    private static final long GROUP = 1L << 32;

    @TempDir
    Path folder;

    @Test
    void aWriteOfANewerReleaseStopsItsShardAloneUntilItIsSkipped() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 2).startAll();
                RoutingClient client = new RoutingClient()) {
            HostPort server = cluster.address(0);
            String[] keys = {keyOf(0), keyOf(1)};
            for (String key : keys) {
                assertThat(client.call(server, "SET", key, "before")).isEqualTo(RespValue.ok());
            }
            cluster.stop(0);
            FileDisk disk = new FileDisk(folder.resolve("server0"));
            long index = appendUnknownWrite(disk);
            HostPort admin = TestCluster.freeAddress();
            cluster.start(0, cluster.config(0).toBuilder().set("admin", admin).build());
            assertThat(client.call(server, "SET", keys[1], "after")).isEqualTo(RespValue.ok());
            await().until(() -> state(client, server, 0).startsWith("failed: command 0 of entry " + index + " "));
            assertThat(state(client, server, 0)).contains("a newer release has written");
            assertThat(state(client, server, 1)).isEqualTo("serving");
            assertThat(client.ask(server, "GET", keys[0]).errorMessage()).startsWith("CLUSTERDOWN ");
            assertThat(client.ask(server, "GET", keys[1])).isEqualTo(RespValue.bulk("after"));
            assertThat(status(admin, "/readyz")).isEqualTo(503);
            assertThat(status(admin, "/readyz/server"))
                    .as("the server stays in a load balancer")
                    .isEqualTo(200);

            cluster.stop(0);
            CommandSkip.execute(disk, CommandSkip.plan(disk, GROUP, index, 0));
            cluster.start(0);
            assertThat(client.call(server, "GET", keys[0])).isEqualTo(RespValue.bulk("before"));
        }
    }

    private static int status(HostPort admin, String page) throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://" + admin + page)).build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private static String keyOf(int shard) {
        for (char key = 'a'; ; key++) {
            String text = String.valueOf(key);
            if (KeySlot.shardOf(KeySlot.of(text), 2) == shard) {
                return text;
            }
        }
    }

    private static String state(RoutingClient client, HostPort server, int shard) throws Exception {
        Map<String, RespValue> row =
                client.ask(server, "RKV.STATUS").asList().get(shard).asMap();
        return row.get("state").asText();
    }

    /** Proposes a write of a newer release. */
    private static long appendUnknownWrite(FileDisk disk) throws IOException {
        LogInspection survey = LogInspection.of(disk, "log");
        RecoveredGroup group = survey.groups().get(GROUP);
        long index = group.log().lastIndex() + 1;
        Bytes unknown = SessionCommand.plain(Bytes.wrap(new byte[] {(byte) FeatureLevel.MAX, 1, 0, 0}));
        Bytes body = CommandBatch.encodeBody(System.currentTimeMillis(), System.currentTimeMillis(), List.of(unknown));
        Entry entry = Entry.of(index, group.hardState().term(), body);
        try (SharedLog log =
                SharedLog.reopen(disk, "log", new RaftOptions(), survey.cluster(), survey.serverId(), Runnable::run)) {
            log.append(List.of(new GroupWrite(GROUP, null, null, List.of(entry))), () -> {});
        }
        return index;
    }
}
