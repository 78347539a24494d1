package io.raftkv.kvserver.service;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.WriteParts;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.MemoryState;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespLimits;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Requests that are larger than one entry of the log. */
@Timeout(180)
@ExtendWith(UntrackedBuffers.class)
class LargeRequestsTest {
    private static final Limits LIMITS = new Limits(1024, 24 << 20);
    private static final String VALUE = "0123456".repeat(1_500_000);

    enum Way {
        CLUSTER,
        PLAIN,
        FORWARDED
    }

    private FakeServer leader;
    private FakeServer follower;

    @BeforeEach
    void start() throws Exception {
        leader = new FakeServer(1, LIMITS);
        follower = FakeServer.forwardingTo(leader);
    }

    @AfterEach
    void stop() {
        follower.close();
        leader.close();
    }

    private RespClient connect(Way way) throws Exception {
        int port = way == Way.CLUSTER ? leader.port() : (way == Way.PLAIN ? leader : follower).plainPort();
        return leader.client(
                port, RespClient.Options.DEFAULT.withLimits(RespLimits.LARGEST).withMaxInFlight(1 << 20));
    }

    @ParameterizedTest
    @EnumSource
    void aLargeValueKeepsItsPlaceInThePipeline(Way way) throws Exception {
        RespClient client = connect(way);
        client.send("SET", "k", "first");
        CompletableFuture<RespValue> before = client.send("SET", "k", VALUE, "GET");
        client.send("APPEND", "k", "last");
        assertThat(get(client.send("GET", "k")).equals(RespValue.bulk(VALUE + "last")))
                .isTrue();
        assertThat(get(before)).isEqualTo(RespValue.bulk("first"));
        assertThat(leader.table.group(0).engine().size(WriteParts.DATABASE)).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void aLargeTransactionKeepsItsPlaceInThePipeline(Way way) throws Exception {
        RespClient client = connect(way);
        client.send("MULTI");
        for (int i = 0; i < 10; i++) {
            client.send("APPEND", "k", VALUE.substring(0, 1_000_000));
        }
        client.send("EXEC");
        assertThat(get(client.send("APPEND", "k", "x"))).isEqualTo(RespValue.integer(10_000_001));
    }

    @ParameterizedTest
    @EnumSource(names = {"CLUSTER", "FORWARDED"})
    @Tag("full")
    @Tag("soak")
    void manyCommandsAndArguments(Way way) throws Exception {
        RespClient client = connect(way);
        client.send("MULTI");
        for (int i = 0; i < 120_000; i++) {
            client.send("INCR", "n");
        }
        assertThat(get(client.send("EXEC")).asList()).hasSize(120_000).last().isEqualTo(RespValue.integer(120_000));
        String[] push = new String[1_100_002];
        Arrays.fill(push, "q");
        push[0] = "RPUSH";
        assertThat(get(client.send(push))).isEqualTo(RespValue.integer(1_100_000));
    }

    @Test
    void aRepeatedWriteIsExecutedOnceAlsoWithoutMemory() throws Exception {
        RespClient client = connect(Way.CLUSTER);
        String session = get(client.send("RKV.SESSION", "OPEN", "k")).asText();
        String[] once = {"RKV.ONCE", "k", session, "1", "1", "APPEND", "k", VALUE};
        assertThat(get(client.send(once))).isEqualTo(RespValue.integer(VALUE.length()));
        assertThat(get(client.send(once))).isEqualTo(RespValue.integer(VALUE.length()));
        leaveFree(4L * VALUE.length());
        assertThat(get(client.send(once))).isEqualTo(RespValue.integer(VALUE.length()));
        once[3] = "2";
        assertThat(get(client.send(once))).isEqualTo(Errors.NO_MEMORY_REPLY);
        assertThat(get(client.send("APPEND", "k", VALUE)).errorMessage())
                .startsWith("OOM")
                .contains("'clients'", "-Xmx");
        assertThat(get(client.send("STRLEN", "k"))).isEqualTo(RespValue.integer(VALUE.length()));
    }

    private void leaveFree(long bytes) {
        Ledger ledger = leader.memory.ledger();
        ledger.open("test", Account.Kind.LASTING, 0).add(ledger.lastingFreeBytes() - bytes);
    }

    @Test
    void dataDoNotGrowIntoTheMemoryOfALargeWrite() throws Exception {
        leader.groups.get(0).keepBack();
        CompletableFuture<RespValue> large = connect(Way.CLUSTER).send("SET", "k", VALUE);
        await().until(() -> leader.groups.get(0).proposals() > 0);
        leaveFree(leader.memory.heapBytes() / 32 + 2L * VALUE.length());
        await().until(() -> leader.memory.state() == MemoryState.FULL);
        leader.groups.get(0).release();
        assertThat(get(large)).isEqualTo(RespValue.ok());
        await().until(() -> leader.memory.state() == MemoryState.FREE);
    }

    @Test
    void aRequestAboveTheLimitNamesTheSettingAndAbortsItsTransaction() throws Exception {
        RespClient client = connect(Way.PLAIN);
        for (List<String> refused : List.of(
                List.of("maxValueBytes", "MSET", "a", VALUE, "b", VALUE, "c", VALUE),
                List.of("commands on keys", "PUBLISH", "channel", VALUE))) {
            client.send("MULTI");
            client.send("SET", "k", "v");
            String[] command = refused.subList(1, refused.size()).toArray(String[]::new);
            assertThat(get(client.send(command)).errorMessage()).contains(refused.get(0));
            assertThat(get(client.send("EXEC")).errorMessage()).startsWith("EXECABORT");
        }
        assertThat(get(client.send("DBSIZE"))).isEqualTo(RespValue.integer(0));
    }

    @Test
    void shortCommandsCountWithTheirMemory() throws Exception {
        LIMITS.checkTransaction(new RequestSize(8 << 20, 4_000_000, 100_000));
        assertThatThrownBy(() -> LIMITS.checkTransaction(new RequestSize(8 << 20, 4_000_000, 100_001)))
                .hasMessageContaining("maxValueBytes");
    }

    @Test
    void earlierLevelsKeepTheirLimits() throws Exception {
        Limits.checkLevel(new RequestSize(8 << 20, 1 << 20, 0), 3);
        for (RequestSize size : List.of(
                new RequestSize(9 << 20, 3, 0), new RequestSize(0, 2 << 20, 0), new RequestSize(0, 0, 100_001))) {
            assertThatThrownBy(() -> Limits.checkLevel(size, 3)).hasMessageContaining("needs feature level 4");
        }
        byte[][] args = {{}, {1}, new byte[9 << 20]};
        assertThatThrownBy(() -> CommandEncoder.encode(DataCommands.get("set"), 3, args, LIMITS))
                .hasMessageContaining("needs feature level 4");
    }

    @Test
    void theHeapLimitsTheSetting() {
        ServerConfig config = ServerConfig.builder().set("ip", "127.0.0.1:7001").build();
        assertThat(Limits.of(config, 64 << 20).maxValueBytes()).isEqualTo(8 << 20);
        assertThat(Limits.of(config, 1 << 30).maxValueBytes()).isEqualTo(32 << 20);
        assertThat(Limits.of(config, 1L << 40).maxValueBytes()).isEqualTo(512 << 20);
        assertThat(Limits.of(config.toBuilder().set("maxValueBytes", 20).build(), 1 << 30)
                        .maxValueBytes())
                .isEqualTo(20);
    }
}
