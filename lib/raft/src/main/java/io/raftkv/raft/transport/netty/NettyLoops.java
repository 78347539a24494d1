package io.raftkv.raft.transport.netty;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.raft.EventLoop;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates event loops for a server that has none to share. Their threads are daemons named
 * {@code raftkv-raft-loop-<n>}.
 *
 * <p>Threads: any.
 */
public final class NettyLoops implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NettyLoops.class);

    private final EventLoopGroup group;

    /** @param threads at least 1 */
    public NettyLoops(int threads) {
        group = SocketIo.newLoops(threads, new DefaultThreadFactory("raftkv-raft-loop", true));
    }

    /** Returns the loops, in the order in which groups are assigned to them. */
    public List<EventLoop> loops() {
        return NettyLoop.all(group);
    }

    /**
     * Creates a transport on these loops, see {@link NettyTransport#NettyTransport}. The caller closes the transport
     * before the loops.
     */
    public NettyTransport transport(
            String clusterId, long serverId, LongFunction<@Nullable InetSocketAddress> addresses, int silentMs) {
        return new NettyTransport(clusterId, serverId, group, addresses, silentMs);
    }

    /** Runs the submitted tasks and ends the threads. Waits for that up to 10 s, unless it is called on one of the loops. */
    @Override
    public void close() {
        if (!NettyLoop.awaitOutside(group, group.shutdownGracefully(0, NettyLoop.CLOSE_SECONDS, TimeUnit.SECONDS))) {
            LOG.warn("a task blocks an event loop; the loop ends after that task");
        }
    }
}
