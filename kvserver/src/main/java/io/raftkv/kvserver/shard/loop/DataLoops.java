package io.raftkv.kvserver.shard.loop;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.transport.netty.NettyLoop;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The threads for shards whose data may have to be read from disk. They may block, so they serve no sockets and no Raft groups. Each shard
 * belongs to one of them, its <i>data loop</i>. A thread starts with the first task.
 *
 * <p>Threads: any.
 */
public final class DataLoops implements AutoCloseable {
    private static final int LEAST = 4;
    /** A waiting thread needs no core. */
    private static final int PER_CORE = 2;

    private final EventLoopGroup threads = SocketIo.newLoopsWithoutSockets(
            Math.max(LEAST, PER_CORE * Runtime.getRuntime().availableProcessors()),
            new DefaultThreadFactory("raftkv-kvserver-data", true));
    private final List<EventLoop> loops = NettyLoop.all(threads);

    /** Returns the loop for the data of a shard. */
    public EventLoop of(int shard) {
        return loops.get(shard % loops.size());
    }

    /** Ends the threads after their present tasks. */
    @Override
    public void close() {
        threads.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
