package io.raftkv.resp;

import io.netty.channel.Channel;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections of one port that have much unread output. The results of writes reserve nothing in the
 * {@link OutputBudget}, and could fill the direct memory. So above a limit, the clients that have not read for the longest time are disconnected.
 *
 * <p>Threads: any.
 */
final class SlowReaders {
    /** A connection with less unread output does not count. */
    static final int LEAST_BYTES = 256 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(SlowReaders.class);

    private final long maxBytes;
    /** In the order of the last progress. */
    private final Map<Channel, Long> unread = new LinkedHashMap<>();

    private long totalBytes;

    SlowReaders(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Sets the unread output of a connection. Must be called with 0 at its end. */
    synchronized void count(Channel channel, long bytes) {
        long before = unread.getOrDefault(channel, 0L);
        long now = bytes < LEAST_BYTES ? 0 : bytes;
        if (now < before) {
            unread.remove(channel);
        }
        if (now > 0) {
            unread.put(channel, now);
        }
        totalBytes += now - before;
        while (totalBytes > maxBytes) {
            Channel slowest = unread.keySet().iterator().next();
            long freed = Objects.requireNonNull(unread.remove(slowest));
            totalBytes -= freed;
            LOG.warn(
                    "closed the connection from {}, because unread replies use up the memory; it had {} bytes",
                    slowest.remoteAddress(),
                    freed);
            slowest.eventLoop().execute(slowest::close);
        }
    }
}
