package io.raftkv.coordinator;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.raft.transport.netty.NettyLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The threads of a node beside those of its Raft server: two event loops, one thread that resolves host names, and one for metrics. */
final class Threads implements AutoCloseable {
    private static final int LOOPS = 2;

    private final EventLoopGroup group;
    private final NettyLoop loop;
    private final ExecutorService background;
    private final ExecutorService metrics;

    /**
     * @param port distinguishes the threads of several nodes in one process
     */
    Threads(int port) {
        String prefix = "raftkv-coordinator-" + port;
        group = SocketIo.newLoops(LOOPS, new DefaultThreadFactory(prefix + "-loop", true));
        // A disk may become slow at any time, and heartbeats must not wait for it.
        loop = NettyLoop.withoutSyncs(group.next());
        background = Executors.newSingleThreadExecutor(new DefaultThreadFactory(prefix + "-background", true));
        metrics = Executors.newSingleThreadExecutor(new DefaultThreadFactory(prefix + "-metrics", true));
    }

    /** Returns the loops, which also serve the clients. */
    EventLoopGroup group() {
        return group;
    }

    /** Returns the loop of the Raft group. */
    NettyLoop loop() {
        return loop;
    }

    /** Runs a task on the loop of the Raft group, when each loop has run its pending tasks. */
    void afterAllLoops(Runnable task) {
        AtomicInteger rest = new AtomicInteger(LOOPS);
        group.forEach(each -> each.execute(() -> {
            if (rest.decrementAndGet() == 0) {
                loop.execute(task);
            }
        }));
    }

    Executor background() {
        return background;
    }

    Executor metrics() {
        return metrics;
    }

    /** Ends the threads after their pending tasks. */
    @Override
    public void close() {
        background.shutdown();
        metrics.shutdown();
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly(10, TimeUnit.SECONDS);
    }
}
