package io.raftkv.resp;

import static io.raftkv.resp.TestBytes.buffer;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Requests above {@link OutputBudget#USUAL_REQUEST_BYTES} on several connections. */
class LargestRequestsTest {
    private static final int LARGE = 9_000_000;
    private static final RespLimits LIMITS = RespLimits.LARGEST.withMaxBulkBytes(40_000_000);

    private final OutputBudget budget = new OutputBudget(80_000_000);
    private final List<EmbeddedChannel> channels = new ArrayList<>();
    private final List<Reply> replies = new ArrayList<>();

    /** Opens a connection, and sends a request with arguments of these lengths. */
    private EmbeddedChannel send(int... lengths) {
        EmbeddedChannel channel = connect();
        channel.writeInbound(buffer("*" + lengths.length + "\r\n"));
        for (int length : lengths) {
            channel.writeInbound(
                    buffer("$" + length + "\r\n"), Unpooled.wrappedBuffer(new byte[length]), buffer("\r\n"));
        }
        return channel;
    }

    private EmbeddedChannel connect() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channels.add(channel);
        ServerConnection connection = new ServerConnection(
                1, channel, BackPressure.DEFAULT, budget, new FlushList(channel.eventLoop()), List.of(), false);
        RespHandler handler = (c, args, reply) -> replies.add(reply);
        channel.pipeline().addLast(new RequestHandler(connection, handler, LIMITS, channel, () -> {}));
        return channel;
    }

    private void settle() {
        for (int i = 0; i < 10; i++) {
            channels.forEach(EmbeddedChannel::runPendingTasks);
        }
    }

    @AfterEach
    void close() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    @Test
    void areReceivedOneAtATimeBesideSmallerOnes() {
        send(3, LARGE, 2);
        send(3, LARGE);
        send(3, 100_000, LARGE);
        assertThat(replies).hasSize(1);
        send(3, 100_000, 2);
        assertThat(replies).hasSize(2);
        replies.get(1).ok();
        replies.get(0).ok();
        settle();
        assertThat(replies).hasSize(3);
        replies.get(2).ok();
        settle();
        replies.get(3).ok();
        settle();
        assertThat(budget.held()).isZero();
    }

    @Test
    void aClientThatLeavesInTheMiddleLetsTheNextOneSend() {
        EmbeddedChannel leaving = connect();
        leaving.writeInbound(buffer("*1\r\n$" + LARGE + "\r\nx"));
        send(LARGE);
        assertThat(replies).isEmpty();
        leaving.close();
        settle();
        assertThat(replies).hasSize(1);
    }

    @Test
    void manyArgumentsCountAsMemory() {
        connect().writeInbound(buffer("*2000000\r\n$1\r\nx\r\n"));
        assertThat(budget.tryTakePermit(0)).isFalse();

        RequestDecoder decoder = new RequestDecoder(LIMITS, bytes -> true);
        assertThat(decoder.next(buffer("*3000000\r\n$1\r\nx\r\n"))).isNull();
        assertThat(decoder.capacity()).as("skips the arguments").isZero();
    }
}
