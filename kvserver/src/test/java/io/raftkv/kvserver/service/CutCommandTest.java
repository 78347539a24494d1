package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The hold under which a leader freezes its shard. */
class CutCommandTest {
    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(1);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private RespValue cut(String step, int owner) throws Exception {
        return server.call("RKV.CUT", step, "" + owner, "0");
    }

    @Test
    void aWriteWaitsForAllOwnersAndReadsDoNot() throws Exception {
        assertThat(List.of(cut("HOLD", 1), cut("HOLD", 2))).containsOnly(RespValue.ok());
        CompletableFuture<RespValue> write = server.client().send("SET", "k", "v");
        await().until(() -> server.table.group(0).requests() > 0);

        assertThat(cut("RELEASE", 1)).isEqualTo(RespValue.ok());
        assertThat(server.call("GET", "k").isNull()).isTrue();
        assertThat(cut("RELEASE", 2)).isEqualTo(RespValue.ok());
        assertThat(Patience.get(write)).isEqualTo(RespValue.ok());
    }

    @Test
    void aHeldWriteDoesNotBlockTheConnectionOfAnotherServer() throws Exception {
        RespClient peer = server.client(server.port(), RespClient.Options.DEFAULT.withProtocol(3));
        cut("HOLD", 1);

        assertThat(Patience.get(peer.send(new ShardWork.Open().toArgs(0))).asLong())
                .isNegative();
        assertThat(Patience.get(peer.send("RKV.CUT", "RELEASE", "1", "0"))).isEqualTo(RespValue.ok());
    }

    @Test
    void anElectionVoidsTheHold() throws Exception {
        cut("HOLD", 1);
        server.groups.get(0).lead(server.groups.get(0).self(), 9, true);

        assertThat(server.call("SET", "k", "v")).isEqualTo(RespValue.ok());
        assertThat(cut("RELEASE", 1).errorMessage()).startsWith("TRYAGAIN");
    }

    @Test
    void theHoldOfALostOwnerEnds() throws Exception {
        cut("HOLD", 1);
        server.advance(Duration.ofSeconds(3));

        assertThat(server.call("SET", "k", "v")).isEqualTo(RespValue.ok());
        assertThat(cut("RELEASE", 1).errorMessage()).startsWith("TRYAGAIN");
    }
}
