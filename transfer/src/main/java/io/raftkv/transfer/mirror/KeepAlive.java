package io.raftkv.transfer.mirror;

import io.netty.channel.EventLoopGroup;
import io.raftkv.transfer.ServerLink;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Sends PING on some connections, so that a server with the setting {@code timeout} does not close them. The next real command finds a
 * connection that has failed.
 *
 * <p>Threads: any.
 */
final class KeepAlive implements AutoCloseable {
    /** The shortest time-out of Redis is one second. */
    private static final long PERIOD_MS = 250;

    private final Future<?> pings;

    KeepAlive(EventLoopGroup loops, List<ServerLink> links) {
        pings = loops.scheduleWithFixedDelay(
                () -> links.forEach(link -> link.send(ServerLink.bytes("PING"))),
                PERIOD_MS,
                PERIOD_MS,
                TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        pings.cancel(false);
    }
}
