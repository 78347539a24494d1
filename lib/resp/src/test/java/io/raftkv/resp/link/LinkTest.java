package io.raftkv.resp.link;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LinkTest {
    private static final int CHECK_MS = 100;
    private static final LinkPolicy THREE_CHECKS = LinkPolicy.untilSilent(CHECK_MS, 3 * CHECK_MS);
    private static final IOException REFUSED = new IOException("refused");

    /** Provides the loop of the link, with a manual clock. */
    private final EmbeddedChannel clock = new EmbeddedChannel();

    private final List<CompletableFuture<RespClient>> attempts = new ArrayList<>();
    private final List<EmbeddedChannel> channels = new ArrayList<>();

    @AfterEach
    void release() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    private Link link(LinkPolicy policy) {
        clock.freezeTime();
        return new Link(
                clock.eventLoop(),
                "kv:1",
                () -> {
                    CompletableFuture<RespClient> attempt = new CompletableFuture<>();
                    attempts.add(attempt);
                    return attempt;
                },
                policy);
    }

    private EmbeddedChannel accept() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channels.add(channel);
        attempts.get(attempts.size() - 1)
                .complete(RespClient.over(channel, "kv:1", RespClient.Options.DEFAULT)
                        .join());
        channel.runPendingTasks();
        return channel;
    }

    private static CompletableFuture<RespValue> send(Link link) {
        return link.connection().thenCompose(client -> client.send("PING"));
    }

    private static void reply(EmbeddedChannel channel) {
        channel.runPendingTasks();
        channel.writeInbound(Unpooled.copiedBuffer("+OK\r\n", UTF_8));
    }

    private void pass(int checks) {
        for (int i = 0; i < checks; i++) {
            clock.advanceTimeBy(CHECK_MS, TimeUnit.MILLISECONDS);
            clock.runPendingTasks();
            channels.forEach(EmbeddedChannel::runPendingTasks);
        }
    }

    @Test
    void usersShareOneConnectionInTheirOrder() {
        Link link = link(THREE_CHECKS);
        List<Integer> order = new ArrayList<>();
        link.use((client, failure) -> {
            order.add(1);
            link.use((same, none) -> order.add(3));
        });
        link.use((client, failure) -> order.add(2));
        accept();
        link.use((client, failure) -> order.add(4));
        assertThat(order).containsExactly(1, 2, 3, 4);
        assertThat(attempts).hasSize(1);
    }

    @Test
    void aWaitingUserFindsTheLinkOpen() {
        Link link = link(THREE_CHECKS);
        var isOpen = link.connection().thenApply(client -> client.equals(link.open()));
        accept();
        assertThat(isOpen).isCompletedWithValue(true);
    }

    @Test
    void aUserThatRetriesAtOnceGetsAnotherAttempt() {
        Link link = link(THREE_CHECKS);
        var retried = link.connection().exceptionallyCompose(failure -> link.connection());
        var reason = link.connection().handle((client, failure) -> failure);
        attempts.get(0).completeExceptionally(REFUSED);
        assertThat(reason).isCompletedWithValue(REFUSED);
        assertThat(link.isFailing()).isTrue();
        accept();
        assertThat(retried).isCompleted();
        assertThat(link.isFailing()).isFalse();
    }

    @Test
    void reconnectsWithoutRepeatingARequest() {
        Link link = link(THREE_CHECKS);
        var lost = send(link);
        accept().close();
        assertThat(lost).isCompletedExceptionally();
        assertThat(link.isActive()).isFalse();
        var again = link.connection();
        assertThat(accept().outboundMessages()).isEmpty();
        assertThat(again).isCompleted();
    }

    @Test
    void silenceCountsFromTheLastReply() {
        Link link = link(THREE_CHECKS);
        send(link);
        var second = send(link);
        EmbeddedChannel channel = accept();
        pass(2);
        reply(channel);
        assertThat(link.silentMs()).isZero();
        pass(3);
        assertThat(second).isNotDone();
        pass(1);
        assertThat(second).isCompletedExceptionally();
    }

    @Test
    void theChecksPauseUntilTheNextUse() {
        Link link = link(THREE_CHECKS);
        send(link);
        reply(accept());
        pass(1);
        assertThat(clock.runScheduledPendingTasks()).as("the next timer").isEqualTo(-1);
        var later = send(link);
        pass(3);
        assertThat(later).isCompletedExceptionally();
    }

    @Test
    void onlyAnIdleConnectionCountsAsIdle() {
        send(link(LinkPolicy.untilIdle(CHECK_MS)));
        EmbeddedChannel channel = accept();
        pass(5);
        reply(channel);
        pass(1);
        assertThat(channel.isOpen()).isTrue();
        pass(1);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void onlyAMissedDeadlineDisconnects() {
        Link link = link(THREE_CHECKS);
        link.ask(CHECK_MS, "PING");
        EmbeddedChannel channel = accept();
        reply(channel);
        pass(2);
        assertThat(channel.isOpen()).isTrue();
        var late = link.ask(CHECK_MS, "PING");
        pass(1);
        assertThatThrownBy(() -> late.getNow(RespValue.ok())).hasRootCauseMessage("kv:1 did not reply within 100 ms");
        assertThat(channel.isOpen()).isFalse();
        assertThat(link.isFailing()).isTrue();
    }

    @Test
    void aSlowConnectionIsKeptButGetsNoExpiredRequest() {
        Link link = link(THREE_CHECKS);
        link.ask(CHECK_MS, "PING");
        pass(1);
        assertThat(accept().outboundMessages()).isEmpty();
        assertThat(link.open()).isNotNull();
    }

    @Test
    void aProbeDisconnectsOnlyIfItFailsAndNoReplyArrives() {
        Link link = link(THREE_CHECKS);
        send(link);
        EmbeddedChannel channel = accept();
        link.probe(() -> CompletableFuture.completedFuture("PONG"));
        pass(1);
        CompletableFuture<?> overtaken = new CompletableFuture<>();
        link.probe(() -> overtaken);
        reply(channel);
        overtaken.completeExceptionally(REFUSED);
        pass(1);
        assertThat(channel.isOpen()).isTrue();
        link.probe(() -> CompletableFuture.failedFuture(REFUSED));
        pass(1);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void usersWaitForThePreparationUnlessItHangs() {
        Link link = link(new LinkPolicy(CHECK_MS, THREE_CHECKS.check(), client -> client.send("PREPARE")));
        var first = link.connection();
        accept();
        pass(3);
        assertThat(first).isCompletedExceptionally();
        var second = link.connection();
        EmbeddedChannel channel = accept();
        assertThat(second).isNotDone();
        reply(channel);
        assertThat(second).isCompleted();
    }

    @Test
    void aClosedLinkLeavesNoConnection() {
        Link link = link(THREE_CHECKS);
        var waiting = link.connection();
        link.close();
        assertThat(accept().isOpen()).isFalse();
        assertThat(waiting).isCompletedExceptionally();
        assertThat(link.connection()).isCompletedExceptionally();
        assertThat(attempts).hasSize(1);
    }
}
