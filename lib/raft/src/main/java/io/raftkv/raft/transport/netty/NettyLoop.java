package io.raftkv.raft.transport.netty;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.FutureListener;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import io.netty.util.concurrent.Ticker;
import io.raftkv.raft.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs Raft groups on a Netty event loop, which can also serve clients and peers. Netty reads all ready sockets before
 * it runs tasks. So the loop iteration that the first message starts processes the messages of all sockets.
 *
 * <p>Threads: any.
 */
public final class NettyLoop implements EventLoop {
    /** The longest wait for loops that close something. */
    static final long CLOSE_SECONDS = 10;

    private final io.netty.channel.EventLoop loop;
    private final boolean maySync;

    /** @param loop owned by the caller */
    public NettyLoop(io.netty.channel.EventLoop loop) {
        this(loop, true);
    }

    private NettyLoop(io.netty.channel.EventLoop loop, boolean maySync) {
        this.loop = loop;
        this.maySync = maySync;
    }

    /** Returns a loop that leaves each sync to the thread of the log. Single writes take longer, but a disk that stalls never stops the loop. */
    public static NettyLoop withoutSyncs(io.netty.channel.EventLoop loop) {
        return new NettyLoop(loop, false);
    }

    /** Returns a loop for each thread of {@code group}, in a fixed order. */
    public static List<EventLoop> all(EventLoopGroup group) {
        List<EventLoop> loops = new ArrayList<>();
        group.forEach(loop -> loops.add(new NettyLoop((io.netty.channel.EventLoop) loop)));
        return List.copyOf(loops);
    }

    /** Waits for work of {@code group}, unless the caller is one of its loops. Returns false if the time has run out. */
    static boolean awaitOutside(EventLoopGroup group, Future<?> work) {
        return all(group).stream().anyMatch(EventLoop::inLoop)
                || work.awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns Netty's event loop. */
    public io.netty.channel.EventLoop netty() {
        return loop;
    }

    @Override
    public void execute(Runnable task) {
        loop.execute(task);
    }

    @Override
    public boolean inLoop() {
        return loop.inEventLoop();
    }

    @Override
    public boolean isIdle() {
        return maySync && loop instanceof SingleThreadEventExecutor thread && thread.pendingTasks() == 0;
    }

    @Override
    public long nowNanos() {
        Ticker ticker = loop.ticker(); // The clock of the timers.
        return ticker.initialNanoTime() + ticker.nanoTime();
    }

    @Override
    public long wallClockMs() {
        return System.currentTimeMillis();
    }

    @Override
    public Scheduled schedule(long delayNanos, Runnable task) {
        Future<?> scheduled = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        return () -> scheduled.cancel(false);
    }

    @Override
    public Scheduled schedule(long delayNanos, Runnable task, Runnable ifEnded) {
        if (loop.isShuttingDown()) {
            ifEnded.run();
            return () -> {};
        }
        Future<?> scheduled = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        // A loop that ends cancels its timers.
        FutureListener<Object> listener = done -> {
            if (done.isCancelled()) {
                ifEnded.run();
            }
        };
        scheduled.addListener(listener);
        return () -> scheduled.removeListener(listener).cancel(false);
    }
}
