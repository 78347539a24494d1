package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespServer;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** CONFIG SET at the plain port replies OK only if each running server has the limit. */
class PassedLimitsTest {
    private static final Consumer<Reply> REFUSE = reply -> reply.error("ERR too large");
    private static final Consumer<Reply> DISCONNECT =
            reply -> reply.connection().close();

    /** What the other server does with a request. */
    private volatile Consumer<Reply> reaction;

    private RespServer other;
    private FakeServer server;
    private RespClient client;

    @BeforeEach
    void start() throws Exception {
        other = RespServer.builder()
                .handler((connection, args, reply) -> reaction.accept(reply))
                .start();
        server = new FakeServer(1, new Limits(1024, 1024), 1 << 30, new HostPort("127.0.0.1", other.port()));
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
    void aLostRequestIsSentAgain() throws Exception {
        AtomicInteger requests = new AtomicInteger();
        RespValue result = setLimit(reply -> {
            if (requests.incrementAndGet() == 1) {
                DISCONNECT.accept(reply);
            } else {
                reply.ok();
            }
        });
        assertThat(result).isEqualTo(RespValue.ok());
        assertThat(requests).hasValue(2);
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
    void aServerThatCountsAsDownIsNoError() throws Exception {
        server.table.setAlive(List.of());
        assertThat(setLimit(DISCONNECT)).isEqualTo(RespValue.ok());
    }
}
