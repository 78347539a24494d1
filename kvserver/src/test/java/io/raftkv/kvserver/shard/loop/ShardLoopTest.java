package io.raftkv.kvserver.shard.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.resources.ReplicaRoom;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.StoppedClockLoop;
import io.raftkv.raft.ApplyElsewhere;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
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
    void wakesAnotherLoopOnceAfterEachTask() throws Exception {
        Executor other = task -> seen.add("woken");
        assertThat(loop.wakeAfterTask(other)).isFalse();

        loop.execute(() -> seen.add("replies " + loop.wakeAfterTask(other) + " " + loop.wakeAfterTask(other)));
        loop.execute(() -> {
            loop.wakeAfterTask(other);
            loop.away().execute(() -> seen.add("long " + loop.wakeAfterTask(other)));
        });

        await().untilAsserted(
                        () -> assertThat(seen).containsExactly("replies true true", "woken", "woken", "long false"));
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

    /** After a restart, a shard applies many short entries in one task. The home must answer its peers meanwhile. */
    @Test
    void aShardThatKeepsItsHomeBusyLeavesAtTheNextEntry() throws Exception {
        StoppedClockLoop clock = new StoppedClockLoop(home);
        ShardLoop busy = new ShardLoop(clock, threads);
        CommandLog log = new CommandLog(new LongWriteThread(
                busy, () -> null, () -> new ReplicaRoom(new ServerMemory(1 << 30, 1L << 31), () -> false), () -> 0));
        PageEngine engine = new PageEngine();
        Bytes write = CommandEncoder.time();
        Bytes command = write.slice(SessionCommand.payloadAt(write), write.length());
        Patience.get(CompletableFuture.runAsync(
                () -> {
                    assertThat(log.apply(new EntryInfo(1, 0, 1), command, engine))
                            .isEqualTo(RespValue.ok());
                    clock.advance(Duration.ofMillis(60));
                    assertThatThrownBy(() -> log.apply(new EntryInfo(2, 0, 1), command, engine))
                            .isInstanceOf(ApplyElsewhere.class);
                },
                busy));
    }
}
