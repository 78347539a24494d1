package io.raftkv.kvclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what a failed call states about a write whose only attempt had an error reply. */
@Timeout(60)
class RefusedWritesTest {
    @ParameterizedTest
    @CsvSource({
        "FLUSHALL, TRYAGAIN, true",
        "FLUSHDB, TRYAGAIN, true",
        "FLUSHALL, CLUSTERDOWN, false",
        "FUNCTION FLUSH, TRYAGAIN, true",
        "SET k v, TRYAGAIN, false"
    })
    void anErrorMayFollowAnEffect(String command, String code, boolean mayHaveHappened) throws Exception {
        try (FakeCluster cluster = new FakeCluster(1, 1)) {
            assertThat(failure(cluster, command, code).mayHaveHappened()).isEqualTo(mayHaveHappened);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "EVAL script 1 k, TRYAGAIN, true",
        "FCALL function 1 k, LOADING, true",
        "EVAL_RO script 1 k, TRYAGAIN, false"
    })
    void onlyAServerWithoutMarksMayHaveRunARefusedScript(String command, String code, boolean writes) throws Exception {
        try (FakeCluster cluster = new FakeCluster(1, 1)) {
            assertThat(failure(cluster, command, code).mayHaveHappened()).isEqualTo(writes);
            cluster.markReply = RespValue.ok();
            assertThat(failure(cluster, command, code).mayHaveHappened()).isFalse();
        }
    }

    private static KvException failure(FakeCluster cluster, String command, String code) throws Exception {
        byte[][] args = KvAsync.bytes(command.split(" "));
        CompletableFuture<Reply> arrived = new CompletableFuture<>();
        cluster.script = (server, words) -> (connection, reply) -> arrived.complete(reply);
        try (KvDispatcher dispatcher = new KvDispatcher(cluster.config())) {
            dispatcher.routing().load().get();
            CompletableFuture<RespValue> result = dispatcher.callWaiting(args);
            Reply held = arrived.get();
            // Both replies arrive together. So the client closes before a further attempt, whose outcome would be
            // unknown.
            cluster.script = (server, words) -> (connection, reply) -> {
                reply.ok();
                held.error(code + " later");
            };
            dispatcher.engine().run(() -> dispatcher
                    .connections()
                    .commands(cluster.address(0))
                    .open()
                    .send("NEXT")
                    .thenRun(dispatcher.engine()::close));
            return (KvException) catchThrowable(result::get).getCause();
        }
    }
}
