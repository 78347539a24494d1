package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespServer;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** CONFIG SET at the plain port replies OK only if each running server has the limit. */
class SharedLimitsTest {
    private static final Consumer<Reply> REFUSE = reply -> reply.error("ERR too large");
    private static final Consumer<Reply> DISCONNECT =
            reply -> reply.connection().close();

    /** A time that no wall clock has reached. */
    private static final long AHEAD = 1L << 60;

    /** What the other server does with a request. */
    private volatile Consumer<Reply> reaction = Reply::ok;

    /** The last word of each request to the other server. */
    private final List<String> received = new CopyOnWriteArrayList<>();

    private RespServer other;
    private FakeServer server;
    private RespClient client;

    @BeforeEach
    void start() throws Exception {
        other = RespServer.builder()
                .handler((connection, args, reply) -> {
                    received.add(new String(args[args.length - 1], StandardCharsets.UTF_8));
                    reaction.accept(reply);
                })
                .start();
        server = new FakeServer(1, new Limits(1024, 1024), 1 << 30, new HostPort("127.0.0.1", other.port()));
        server.client(); // The first client is that of server.call.
        client = server.plainClient();
    }

    @AfterEach
    void stop() {
        server.close();
        other.close();
    }

    private RespValue call(String line) throws Exception {
        return Patience.get(client.send(line.split(" ")));
    }

    private RespValue setLimit(Consumer<Reply> ofOther) throws Exception {
        reaction = ofOther;
        return call("CONFIG SET maxmemory 8mb");
    }

    @Test
    void simultaneousChangesEndAlikeInAnyOrder() throws Exception {
        assertThat(server.call("RKV.LIMITS", "" + AHEAD, "2", "maxmemory", "9000000"))
                .isEqualTo(RespValue.ok());
        assertThat(server.call("RKV.LIMITS", "" + AHEAD, "1", "maxmemory", "8000000", "maxdisk-mb", "5"))
                .isEqualTo(RespValue.integer(AHEAD));
        assertThat(call("CONFIG GET maxmemory maxdisk-mb").asList(RespValue::asText))
                .containsExactly("maxmemory", "9000000", "maxdisk-mb", "5");
    }

    @Test
    void theChangeOfAServerWhoseClockIsBehindWins() throws Exception {
        assertThat(server.call("RKV.LIMITS", "" + AHEAD, "2", "maxmemory", "9000000"))
                .isEqualTo(RespValue.ok());
        try (FakeServer behind = FakeServer.forwardingTo(server)) {
            assertThat(Patience.get(behind.plainClient().send("CONFIG", "SET", "maxmemory", "8000000")))
                    .isEqualTo(RespValue.ok());
        }
        assertThat(call("CONFIG GET maxmemory").asList(RespValue::asText)).contains("8000000");
    }

    @Test
    void aLateChangeOverwritesNeitherAStartNorALaterChange() throws Exception {
        RespValue configured = call("CONFIG GET maxmemory");
        long start = server.call("RKV.LIMITS", "7", "2", "maxmemory", "9000000").asLong();
        assertThat(call("CONFIG GET maxmemory")).isEqualTo(configured);

        long earlier = start + 10;
        await().until(() -> System.currentTimeMillis() > earlier);
        assertThat(setLimit(Reply::ok)).isEqualTo(RespValue.ok());
        assertThat(server.call("RKV.LIMITS", "" + earlier, "2", "maxmemory", "9000000")
                        .asLong())
                .isGreaterThan(earlier);
        assertThat(call("CONFIG GET maxmemory").asList(RespValue::asText)).contains("8388608");
    }

    @Test
    void aWrongRequestOfAPeerIsRefused() throws Exception {
        for (String args :
                List.of("x 1 maxmemory 8mb", "1 1 maxmemory 8mb maxdisk-mb", "1 1 timeout 5", "1 1 unknown 5")) {
            assertThat(server.call(("RKV.LIMITS " + args).split(" ")).errorMessage())
                    .startsWith("ERR use RKV.LIMITS");
        }
    }

    @Test
    void theErrorNamesARunningServerAndItsReason() throws Exception {
        assertThat(setLimit(REFUSE).errorMessage()).contains("maxmemory", other.port() + " (ERR too large)");
        assertThat(setLimit(DISCONNECT).errorMessage()).contains(other.port() + " (");
        assertThat(setLimit(Reply::ok)).isEqualTo(RespValue.ok());
    }

    @Test
    void aPasswordBesideTheLimitIsSetAndDoesNotHideTheError() throws Exception {
        reaction = REFUSE;
        assertThat(call("CONFIG SET maxmemory 8mb requirepass secret").errorMessage())
                .contains("too large");
        client = server.plainClient();
        assertThat(call("PING").errorMessage()).startsWith("NOAUTH");
    }

    @Test
    void aStoppedServerIsNoErrorBeforeItsSessionEnds() throws Exception {
        other.close();
        assertThat(setLimit(REFUSE)).isEqualTo(RespValue.ok());
    }

    @Test
    void aServerThatWasCutOffGetsTheLimitLater() throws Exception {
        server.table.setAlive(List.of());
        reaction = DISCONNECT;
        assertThat(call("CONFIG SET maxmemory 9000000")).isEqualTo(RespValue.ok());
        await().until(() -> Collections.frequency(received, "9000000") > 2);
    }

    @Test
    void aServerThatWasCutOffGetsTheLimitOfOneThatHasStopped() throws Exception {
        reaction = DISCONNECT;
        try (FakeServer sender = FakeServer.forwardingTo(server)) {
            assertThat(Patience.get(sender.plainClient().send("CONFIG", "SET", "maxmemory", "9000000")))
                    .isEqualTo(RespValue.ok());
        }
        received.clear();
        await().until(() -> received.contains("9000000"));
    }

    @Test
    void aChangeThatArrivesTwiceIsConfirmedTwiceAndPassedOnOnce() throws Exception {
        for (int i = 0; i < 2; i++) {
            assertThat(server.call("RKV.LIMITS", "" + AHEAD, "2", "maxmemory", "9000000"))
                    .isEqualTo(RespValue.ok());
        }
        assertThat(call("CONFIG SET maxmemory 8000000")).isEqualTo(RespValue.ok());
        assertThat(received).containsExactly("9000000", "8000000");
    }

    @Test
    void aServerThatCountsAsDownIsAnErrorOnlyIfItRefuses() throws Exception {
        server.table.setAlive(List.of());
        assertThat(setLimit(DISCONNECT)).isEqualTo(RespValue.ok());
        // The reply counts only if it arrives within a second.
        await().until(() -> setLimit(REFUSE).isError());
    }
}
