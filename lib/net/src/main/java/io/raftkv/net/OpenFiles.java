package io.raftkv.net;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * The files and connections that this process can have open. Without a free one, a process can write neither log nor data, and stops.
 *
 * <p>Threads: any; no state.
 */
public final class OpenFiles {
    /** A server can have two ports. The other half is for files, and for the connections between servers. */
    private static final int SHARE_OF_PORT = 4;

    private OpenFiles() {}

    /** Returns the largest number of connections that one port may accept. */
    public static int maxConnections() {
        long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : 0;
        return limit <= 0 ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, limit / SHARE_OF_PORT);
    }
}
