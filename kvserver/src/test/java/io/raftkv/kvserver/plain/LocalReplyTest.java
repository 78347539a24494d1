package io.raftkv.kvserver.plain;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalReplyTest {
    /** A read across shards adds these sizes. With the largest size from two shards, it would be refused as too large. */
    @ParameterizedTest
    @CsvSource({"3000, 3000", "8000000, 50000"})
    void withoutRoomItNamesASizeThatTheResultCanHave(long wanted, long named) {
        Reply full = new ForwardedReply(new OwnReply(new EmbeddedChannel().eventLoop())) {
            @Override
            public boolean tryReserve(long bytes) {
                return false;
            }

            @Override
            public void send(RespValue value) {
                throw new AssertionError(value);
            }
        };
        List<RespValue> results = new ArrayList<>();
        Reply local = new LocalReply(new AcrossWork.Look(50_000, null, List.of()), full, results::add);

        assertThat(local.reserve(wanted, () -> results.add(RespValue.ok()), results::add))
                .isFalse();

        assertThat(results).containsExactly(ShardWork.Read.large(named));
    }
}
