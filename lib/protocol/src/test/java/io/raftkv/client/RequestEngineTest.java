package io.raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
class RequestEngineTest {
    private final EventLoop loop = new DefaultEventLoop();
    private final RequestEngine engine = new RequestEngine(loop, 2, "2 are open", new Backoff(2, 4));

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    /** A request whose attempts are scripted by the test. */
    private final class Scripted extends ClientRequest {
        private final Consumer<Scripted> attempt;
        private int attempts;
        private int ends;

        Scripted(boolean isWrite, int timeoutMs, Consumer<Scripted> attempt) {
            super(engine, new byte[][] {{'S', 'E', 'T'}}, isWrite, timeoutMs);
            this.attempt = attempt;
        }

        @Override
        protected void attempt() {
            attempts++;
            attempt.accept(this);
        }

        @Override
        protected void refused(RespValue.Error error, HostPort from) {}

        @Override
        protected void connectionLost(HostPort to) {}

        @Override
        protected boolean isRepeatable() {
            return false;
        }

        @Override
        protected RuntimeException exception(String code, String text, boolean mayHaveHappened) {
            return new IllegalStateException(code + " " + text);
        }

        @Override
        protected void ended(@Nullable RespValue reply) {
            ends++;
        }
    }

    private Scripted silent(int timeoutMs) {
        return new Scripted(false, timeoutMs, request -> {});
    }

    @Test
    void repeatsARequestUntilItHasAReply() {
        Scripted request = new Scripted(true, 10_000, it -> {
            if (it.attempts < 5) {
                it.retryLater("not yet");
            } else {
                it.complete(RespValue.ok());
            }
        });
        assertThat(engine.start(request).join()).isEqualTo(RespValue.ok());
        assertThat(request.attempts).isEqualTo(5);
        assertThat(request.ends).isEqualTo(1);
    }

    @Test
    void endsARequestAtItsDeadlineWithTheLastFailure() {
        Scripted refused = new Scripted(true, 50, request -> request.retryLater("a:1: BUSY"));
        assertThatThrownBy(engine.start(refused)::join)
                .hasRootCauseMessage("TIMEOUT no reply to SET within 50 ms; last attempt: a:1: BUSY; the write was not"
                        + " executed");
        Scripted unknown = new Scripted(true, 10_000, request -> request.outcomeUnknown("LOST", "a:1: reset"));
        assertThatThrownBy(engine.start(unknown)::join)
                .hasRootCauseMessage("LOST a:1: reset; the write may still take effect");
    }

    @Test
    void refusesRequestsAboveTheLimitOrLetsTheCallerWait() {
        Scripted first = silent(ClientRequest.NO_DEADLINE);
        engine.start(first);
        engine.start(silent(ClientRequest.NO_DEADLINE));
        assertThatThrownBy(engine.start(silent(10_000))::join).hasRootCauseMessage("BUSY 2 are open");
        assertThatThrownBy(engine.startWaiting(silent(1))::join).hasRootCauseMessage("BUSY 2 are open");

        engine.after(50, () -> first.complete(RespValue.ok()));
        CompletableFuture<RespValue> last =
                engine.startWaiting(new Scripted(false, 10_000, request -> request.complete(RespValue.ok())));
        assertThat(last.join()).isEqualTo(RespValue.ok());
        assertThat(first.ends).isEqualTo(1);
    }

    @Test
    void aCancelledRequestGivesItsPlaceBack() {
        engine.start(silent(ClientRequest.NO_DEADLINE));
        Scripted cancelled = silent(ClientRequest.NO_DEADLINE);
        engine.start(cancelled).cancel(false);
        assertThat(engine.startWaiting(new Scripted(false, 10_000, request -> request.complete(RespValue.ok())))
                        .join())
                .isEqualTo(RespValue.ok());
        assertThat(cancelled.ends).isEqualTo(1);
    }

    @Test
    void requestsThatAreCancelledBeforeTheirFirstAttemptGiveTheirPlacesBack() {
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        engine.run(cancelled::join);
        engine.start(silent(ClientRequest.NO_DEADLINE)).cancel(false);
        engine.start(silent(ClientRequest.NO_DEADLINE)).cancel(false);
        cancelled.complete(null);
        assertThat(engine.startWaiting(new Scripted(false, 10_000, request -> request.complete(RespValue.ok())))
                        .join())
                .isEqualTo(RespValue.ok());
    }

    @Test
    void endsOpenAndLaterRequestsWhenItIsClosed() throws Exception {
        List<CompletableFuture<RespValue>> results = new ArrayList<>();
        results.add(engine.start(silent(ClientRequest.NO_DEADLINE)));
        CountDownLatch closed = new CountDownLatch(1);
        engine.run(() -> {
            engine.close();
            closed.countDown();
        });
        closed.await();
        results.add(engine.start(silent(10_000)));
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        results.add(engine.start(silent(10_000)));
        assertThat(results).allSatisfy(result -> assertThatThrownBy(result::join)
                .hasRootCauseMessage("CLOSED the client was closed"));
    }
}
