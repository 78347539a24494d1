package io.raftkv.kvserver.service;

import static io.raftkv.kvserver.service.RawClient.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server whose shards have no majority with free disk space. */
class FullDiskTest {
    @Test
    void refusesNewDataAndServesReadsAndDeletes() throws Exception {
        try (FakeServer server = new FakeServer(4, new Limits(1024, 1024), 8 << 20)) {
            server.call("MSET", "{k}1", "a", "{k}2", "b");
            server.groups.forEach(group -> group.lackDiskSpace(true));

            assertThat(server.call("SET", "{k}1", "c").toString())
                    .contains("TRYAGAIN", "delete data or free some space");
            assertThat(server.call("GET", "{k}1")).isEqualTo(RespValue.bulk("a"));
            assertThat(server.call("DEL", "{k}1")).isEqualTo(RespValue.integer(1));
            String adds = "return redis.call('set', KEYS[1], 'c')";
            for (String script : List.of(adds, "#!lua\n" + adds)) {
                assertThat(server.call("EVAL", script, "1", "{k}1").errorMessage())
                        .contains("disk is nearly full")
                        .doesNotContain("maxmemory");
                server.call("MULTI");
                server.call("DEL", "{k}3");
                server.call("EVAL", script, "1", "{k}1");
                assertThat(server.call("EXEC").toString())
                        .contains("disk is nearly full")
                        .doesNotContain("maxmemory");
            }
            assertThat(server.call("EVAL", "return redis.call('del', KEYS[1])", "1", "{k}1"))
                    .isEqualTo(RespValue.integer(0));
            String session = server.call("RKV.SESSION", "OPEN", "{k}2").asText();
            assertThat(server.call("RKV.ONCE", "{k}2", session, "1", "1", "DEL", "{k}2"))
                    .isEqualTo(RespValue.integer(1));

            server.groups.forEach(group -> group.lackDiskSpace(false));
            assertThat(server.call("SET", "{k}1", "c")).isEqualTo(RespValue.ok());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void thePlainPortRefusesOnlyTheCommandsThatAddData(boolean isShared) throws Exception {
        try (FakeServer server = new FakeServer(2, new Limits(1024, 1024), 8 << 20);
                RawClient client = new RawClient("RaftKV", server.plainPort(), 2)) {
            if (isShared) {
                assertThat(server.call("RKV.SHARE", "0", "SHARE").isError()).isFalse();
            }
            client.call("MSET", "a", "1", "b", "2", "c", "kept");
            client.call("RPUSH", "l", "element");
            server.groups.forEach(group -> group.lackDiskSpace(true));

            List<RawReply> replies = client.exchange(List.of(
                    command("DEL", "a"),
                    command("SET", "c", "new"),
                    command("GET", "c"),
                    command("MSET", "a", "new", "b", "new"),
                    command("BLMOVE", "l", "l", "LEFT", "RIGHT", "0"),
                    command("DEL", "b")));

            for (int refused : List.of(1, 3, 4)) {
                assertThat(replies.get(refused).toString()).contains("TRYAGAIN", "delete data or free some space");
            }
            assertThat(replies.get(2).toString()).contains("kept");
            assertThat(Patience.get(server.plainClient().send("EXISTS", "a", "b")))
                    .isEqualTo(RespValue.integer(0));

            server.groups.forEach(group -> group.lackDiskSpace(false));
            assertThat(client.call("MSET", "a", "1", "b", "2").toString()).contains("OK");
        }
    }
}
