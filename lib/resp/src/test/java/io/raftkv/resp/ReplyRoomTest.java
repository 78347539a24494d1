package io.raftkv.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Claim;
import io.raftkv.ledger.Ledger;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReplyRoomTest {
    private static final RespValue LARGE = RespValue.bulk(new byte[2 << 20]);
    private static final byte[] COMMAND = {'X'};
    private static final int PIECE_BYTES = 100_000;

    private final Ledger ledger = new Ledger(64 << 20);
    private final Account results = ledger.open("results", Account.Kind.PASSING, 0);
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<RespValue> messages = new ArrayList<>();
    private final RespClient client = RespClient.over(
                    channel, "leader", RespClient.Options.DEFAULT.withOnPush(messages::add))
            .join();

    @AfterEach
    void theEndOfTheConnectionReleasesEverything() {
        channel.finishAndReleaseAll();
        assertThat(results.usedBytes()).isZero();
        assertThat(ledger.wantedBytes()).isZero();
    }

    private Account fill(Account.Kind kind) {
        Account other = ledger.open("other", kind, 0);
        other.add(ledger.freeBytes());
        return other;
    }

    private void receive(RespValue value) {
        channel.runPendingTasks();
        byte[] bytes = value.toBytes();
        for (int at = 0; at < bytes.length; at += PIECE_BYTES) {
            channel.writeInbound(Unpooled.copiedBuffer(bytes, at, Math.min(PIECE_BYTES, bytes.length - at)));
        }
    }

    @Test
    void aReplyWaitsForPassingMemory() {
        Account other = fill(Account.Kind.PASSING);
        CompletableFuture<RespValue> reply = client.sendWithin(results, COMMAND);
        CompletableFuture<Long> counted = reply.thenApply(value -> results.usedBytes());
        receive(LARGE);
        assertThat(reply).isNotDone();
        assertThat(channel.config().isAutoRead()).isFalse();
        assertThat(ledger.hasUrgentClaim(System.nanoTime() + TimeUnit.SECONDS.toNanos(1)))
                .isTrue();

        other.release(other.usedBytes());
        channel.advanceTimeBy(Claim.POLL_NANOS, TimeUnit.NANOSECONDS);
        channel.runPendingTasks();

        assertThat(reply).isCompletedWithValue(LARGE);
        assertThat(counted).isCompletedWithValue(4L << 20);
        assertThat(results.usedBytes()).isZero();
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void whatCanNeverFitIsSkipped() {
        fill(Account.Kind.LASTING);
        CompletableFuture<RespValue> refused = client.sendWithin(results, COMMAND);
        CompletableFuture<RespValue> reservedBefore = client.send(COMMAND);

        receive(LARGE);
        receive(new RespValue.Push(List.of(LARGE)));
        receive(LARGE);

        assertThat(refused.join().errorMessage()).startsWith("REPLYDROPPED ").contains("'results'");
        assertThat(messages).containsExactly(new RespValue.Push(List.of(refused.join())));
        assertThat(reservedBefore).isCompletedWithValue(LARGE);
    }

    @Test
    void aWaitingReplyFailsWithItsConnection() {
        fill(Account.Kind.PASSING);
        CompletableFuture<RespValue> reply = client.sendWithin(results, COMMAND);
        receive(LARGE);
        assertThat(ledger.wantedBytes()).isPositive();

        channel.close();

        assertThat(reply).isCompletedExceptionally();
    }
}
