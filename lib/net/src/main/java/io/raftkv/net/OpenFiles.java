package io.raftkv.net;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * Divides the files and connections that this process can have open. Without a free one, a process can write neither log nor data, and stops.
 * So its own files come first. The shares of the rest fit a node, which has three ports for clients and four kinds of short connections.
 *
 * <p>Threads: any.
 */
public final class OpenFiles {
    private static final int LIMIT = readLimit();

    /** Jars, logs, snapshots and connections to other servers, and the files of each event loop. */
    private static final int OWN = 176 + 4 * Runtime.getRuntime().availableProcessors();

    /** With less, a server would refuse the members of its own cluster. */
    private static final int LEAST_ACCEPTED = 64;

    private OpenFiles() {}

    private static int readLimit() {
        long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : 0;
        return limit <= 0 ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, limit);
    }

    /** Returns the largest number of accepted connections, at all ports together. */
    static int maxAccepted() {
        return Math.max(LEAST_ACCEPTED, LIMIT - OWN);
    }

    /** Returns the largest number of connections that one port may accept. */
    public static int maxConnections() {
        return Math.min(LIMIT / 4, (maxAccepted() - 4 * maxShortConnections()) / 3);
    }

    /** Returns the largest number of short connections of one kind, such as those that have not sent their first byte. */
    public static int maxShortConnections() {
        return Math.min(64, maxAccepted() / 16);
    }
}
