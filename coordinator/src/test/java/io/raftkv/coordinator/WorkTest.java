package io.raftkv.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.Election;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.Holder;
import io.raftkv.callback.ServiceClient;
import io.raftkv.callback.Unfinished;
import io.raftkv.callback.Work;
import io.raftkv.net.SocketIo;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Work that stops with its role. */
class WorkTest extends WithServiceClients {
    /** Runs until it is interrupted, and then until {@link #mayEnd}. */
    private static final class SlowToStop implements Work<RuntimeException> {
        final CompletableFuture<Long> begun = new CompletableFuture<>();
        final CompletableFuture<Void> interrupted = new CompletableFuture<>();
        final CompletableFuture<Void> mayEnd = new CompletableFuture<>();

        @Override
        public void run(long token) {
            begun.complete(token);
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                interrupted.complete(null);
                mayEnd.join();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"resign", "close", "close the client"})
    @Tag("full")
    void theSuccessorWaitsUntilTheWorkHasReturnedHoweverLongThatTakes(String end) throws Exception {
        ServiceClient other = connect(); // The first connection of a JVM can take more than a second.
        ServiceClient client = connect(config().withRequestTimeoutMs(1_000));
        SlowToStop work = new SlowToStop();
        Election first = client.lead("jobs", "a", work);
        CompletableFuture<Long> next = new CompletableFuture<>();
        other.lead("jobs", "b", token -> {
            next.complete(token);
            new CountDownLatch(1).await();
        });
        assertThat(work.begun.get()).isEqualTo(first.token().orElseThrow());

        // Each of these returns after its time limits.
        switch (end) {
            case "resign" -> first.resign();
            case "close" -> first.close();
            default -> client.close();
        }
        assertThat(work.interrupted).isDone();
        assertThat(other.candidates("jobs")).extracting(Holder::label).containsExactly("a", "b");
        work.mayEnd.complete(null);
        assertThat(next.get()).isGreaterThan(work.begun.get());
    }

    @Test
    void aLostSessionInterruptsTheWorkAndALongCallOfTheListener() throws Exception {
        ServiceClient client = connect();
        SlowToStop work = new SlowToStop();
        SlowToStop listener = new SlowToStop();
        client.lead("work", "", work);
        client.elect("listener", "", (election, token) -> listener.run(token));
        CompletableFuture.allOf(work.begun, listener.begun).get();

        loseSession(client);
        assertThat(CompletableFuture.allOf(work.interrupted, listener.interrupted))
                .succeedsWithin(LONG);
        work.mayEnd.complete(null);
        listener.mayEnd.complete(null);
    }

    @Test
    void workRepeatsAndMayThrowAndCloseItsClient() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        CountDownLatch hasSuccessor = new CountDownLatch(1);
        connect().lead("jobs", "a", token -> {
            hasSuccessor.await();
            if (runs.incrementAndGet() == 2_000) {
                throw new IOException("the work is careless");
            }
        });
        ServiceClient other = connect();
        CompletableFuture<Integer> runsBefore = new CompletableFuture<>();
        other.lead("jobs", "b", token -> {
            runsBefore.complete(runs.get());
            other.close();
        });
        hasSuccessor.countDown();

        assertThat(runsBefore.get()).isEqualTo(2_000);
        await().until(() -> runs.get() > 2_000);
    }

    @Test
    void aLockWithinTheWorkDoesNotSwallowTheInterruptOfTheLeader() throws Exception {
        ServiceClient client = connect();
        SlowToStop inner = new SlowToStop();
        CompletableFuture<Boolean> staysInterrupted = new CompletableFuture<>();
        Election election = client.lead("jobs", "a", token -> {
            try (FencedLock lock = client.lock("l")) {
                assertFails(CoordinatorException.LOST, () -> lock.run(inner));
                staysInterrupted.complete(Thread.currentThread().isInterrupted());
            }
        });
        inner.begun.get();

        loseSession(client);
        inner.interrupted.get();
        inner.mayEnd.complete(null);
        assertThat(staysInterrupted.get()).isTrue();
        election.close();
    }

    @Test
    void workThatResignsIsInterruptedButAListenerIsNot() throws Exception {
        CompletableFuture<Election> own = new CompletableFuture<>();
        CompletableFuture<Boolean> ofWork = new CompletableFuture<>();
        own.complete(connect().lead("work", "", token -> {
            own.join().close();
            ofWork.complete(Thread.currentThread().isInterrupted());
        }));
        CompletableFuture<Boolean> ofListener = new CompletableFuture<>();
        connect().elect("listener", "", (election, token) -> {
            election.close();
            ofListener.complete(Thread.currentThread().isInterrupted());
        });
        assertThat(ofWork.get()).isTrue();
        assertThat(ofListener.get()).isFalse();
    }

    @Test
    void aLoopOfALeaderEndsAtAnInterrupt() throws Exception {
        Election election = connect().elect("jobs", "a");
        assertThat(election.awaitLeadership()).isTrue();
        Thread.currentThread().interrupt();
        assertThatThrownBy(election::awaitLeadership).isInstanceOf(InterruptedException.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theNextHolderOfALockWaitsForTheWork(boolean closesClient) throws Exception {
        ServiceClient client = connect();
        FencedLock lock = client.lock("l");
        SlowToStop work = new SlowToStop();
        Future<Boolean> staysInterrupted = threads.submit(() -> {
            assertFails(CoordinatorException.LOST, () -> lock.run(work));
            return Thread.interrupted();
        });
        work.begun.get();

        threads.execute(closesClient ? client::close : lock::close);
        work.interrupted.get();
        ServiceClient other = connect();
        assertThat(other.tryLock("l", Duration.ofMillis(100))).isEmpty();
        work.mayEnd.complete(null);
        assertThat(other.tryLock("l", LONG)).isPresent();
        assertThat(staysInterrupted.get()).isFalse();
        assertFails(CoordinatorException.LOST, () -> lock.run(work));
    }

    @Test
    void workUnderALockThrowsItsOwnException() throws Exception {
        try (FencedLock lock = connect().lock("l")) {
            assertThatThrownBy(() -> lock.run(token -> {
                        throw new IOException("at " + token);
                    }))
                    .isInstanceOf(IOException.class)
                    .hasMessage("at " + lock.token());
        }
    }

    @Test
    void aJobRunsOnceInEachPeriodAlsoWhenItsLeaderChanges() {
        List<String> runs = new CopyOnWriteArrayList<>();
        AtomicInteger quickRuns = new AtomicInteger();
        long startMs = System.currentTimeMillis();
        for (String instance : List.of("a", "b", "c")) {
            try (ServiceClient client = connect()) {
                client.every("rare", Duration.ofDays(36_000), token -> runs.add(instance));
                client.every("quick", Duration.ofMillis(100), token -> quickRuns.incrementAndGet());
                int before = quickRuns.get();
                await().until(() -> quickRuns.get() >= before + 2 && !runs.isEmpty());
            }
        }
        assertThat(runs).containsExactly("a");
        assertThat((long) quickRuns.get()).isLessThanOrEqualTo((System.currentTimeMillis() - startMs) / 100 + 3);
        assertThat(connect().beginPeriod("rare", Duration.ofDays(1))).isFalse();
        assertThat(connect().beginPeriod("other", Duration.ofDays(1))).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void aJobThatIsCutShortIsRepeatedOnlyOnRequest(Unfinished unfinished) throws Exception {
        Duration period = Duration.ofDays(36_000);
        ServiceClient first = connect();
        SlowToStop cutShort = new SlowToStop();
        cutShort.mayEnd.complete(null);
        first.every("job", period, unfinished, cutShort);
        cutShort.begun.get();
        AtomicInteger repetitions = new AtomicInteger();
        ServiceClient second = connect();
        Election next = second.every("job", period, unfinished, token -> repetitions.incrementAndGet());

        first.close();

        next.awaitLeadership();
        String[] ask = {
            "PERIOD.BEGIN", service, "job", "0", "WHOLE", "" + next.token().orElseThrow()
        };
        await("the mark done")
                .until(() ->
                        second.coordinator().call(ask).get().asList().get(3).asLong() == 1);
        next.close();
        assertThat(repetitions).hasValue(unfinished == Unfinished.REPEAT ? 1 : 0);
    }

    /** The loop of the client stands still, so the job sees the end of its lease before any interrupt. */
    @Test
    @Tag("full")
    void aJobThatStopsByItselfWithItsLeadershipIsRepeated() throws Exception {
        EventLoopGroup loops = SocketIo.newLoops(1, Executors.defaultThreadFactory());
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        CompletableFuture<Thread> returns = new CompletableFuture<>();
        AtomicInteger runs = new AtomicInteger();
        try (ServiceClient client = ServiceClient.connect(config().withSessionTimeoutMs(2_000), loops, threads)) {
            CompletableFuture<Election> election = new CompletableFuture<>();
            election.complete(client.every("job", Duration.ofDays(36_000), Unfinished.REPEAT, token -> {
                if (runs.incrementAndGet() == 1) {
                    Election own = election.join();
                    loops.execute(resumed::join);
                    while (own.isLeader()) {
                        LockSupport.parkNanos(own.remaining().toNanos());
                    }
                    returns.complete(Thread.currentThread());
                }
            }));
            await("an idle thread").until(() -> returns.get().getState() != Thread.State.RUNNABLE);
            resumed.complete(null);
            await("the repetition").until(() -> runs.get() > 1);
        } finally {
            resumed.complete(null);
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }
}
