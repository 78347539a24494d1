package io.raftkv.kvclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.resp.RespValue;
import java.util.stream.Stream;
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
        "EVAL script 1 k, TRYAGAIN, true",
        "FCALL function 1 k, LOADING, true",
        "EVAL_RO script 1 k, TRYAGAIN, false",
        "SET k v, TRYAGAIN, false"
    })
    void anErrorMayFollowAnEffect(String command, String code, boolean mayHaveHappened) throws Exception {
        byte[][] args = Stream.of(command.split(" ")).map(KvAsync::bytes).toArray(byte[][]::new);
        try (FakeCluster cluster = new FakeCluster(1, 1);
                KvDispatcher dispatcher = new KvDispatcher(cluster.config())) {
            dispatcher.routing().load().get();
            KvRequest request = new KvRequest(dispatcher, args, CommandInfo.of(args), -1, -1);
            // In one task, because an attempt that is on its way would make each outcome unknown.
            dispatcher.engine().run(() -> {
                dispatcher.engine().start(request);
                request.refused(new RespValue.Error(code + " later"), cluster.address(0));
                dispatcher.engine().close();
            });
            assertThatThrownBy(request.result()::get)
                    .cause()
                    .isInstanceOfSatisfying(KvException.class, failure -> assertThat(failure.mayHaveHappened())
                            .isEqualTo(mayHaveHappened));
        }
    }
}
