package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.testkit.Patience;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ShardLoopTest {
    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
    private final EventLoop home = new NettyLoop(group.next());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ShardLoop loop = new ShardLoop(home, threads);
    private final List<String> seen = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> hasLeft = new CompletableFuture<>();
    private final CompletableFuture<Void> mayReturn = new CompletableFuture<>();

    @AfterEach
    void stop() {
        mayReturn.complete(null);
        threads.shutdown();
        group.shutdownGracefully(0, 30, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private void leave() throws Exception {
        loop.execute(() -> loop.away().execute(() -> {
            hasLeft.complete(loop.inLoop() && !home.inLoop());
            mayReturn.join();
            seen.add("long");
        }));
        assertThat(Patience.get(hasLeft)).isTrue();
    }

    private void atHome(Runnable task) throws Exception {
        Patience.get(CompletableFuture.runAsync(task, home));
    }

    @Test
    void tasksWaitForALongOneAndKeepTheirOrder() throws Exception {
        leave();
        atHome(() -> {
            assertThat(loop.inLoop()).isFalse();
            loop.runInOrder(() -> {
                seen.add("first");
                loop.runInOrder(() -> seen.add("third"));
            });
            loop.runInOrder(() -> seen.add("second"));
        });
        assertThat(seen).isEmpty();
        mayReturn.complete(null);
        await().untilAsserted(() -> assertThat(seen).containsExactly("long", "first", "second", "third"));
        atHome(() -> {
            loop.runInOrder(() -> seen.add("at once"));
            assertThat(seen).endsWith("at once");
        });
    }

    @Test
    void aTimerThatIsDueWaitsAndCanStillBeCancelled() throws Exception {
        leave();
        CompletableFuture<Void> areDue = new CompletableFuture<>();
        atHome(() -> {
            EventLoop.Scheduled cancelled = loop.schedule(0, () -> seen.add("cancelled"));
            loop.execute(cancelled::cancel);
            loop.schedule(0, () -> seen.add("timer"));
            home.schedule(0, () -> areDue.complete(null));
        });
        Patience.get(areDue);
        mayReturn.complete(null);
        await().untilAsserted(() -> assertThat(seen).containsExactly("long", "timer"));
    }

    @Test
    void aTaskThatThrowsDoesNotStopLaterOnes() {
        loop.execute(() -> {
            throw new IllegalStateException("planted");
        });
        loop.execute(() -> seen.add("next"));
        await().untilAsserted(() -> assertThat(seen).containsExactly("next"));
    }
}
