package io.raftkv.net;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicInteger;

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

    private static final int MAX_SHORT = 64;

    /** Enough for 16 shards, or what the ports leave of a large limit. It stays free as a whole, because a shard may come after the clients. */
    private static final int FOR_STORES = Math.max(288, LIMIT / 4 - OWN - 4 * MAX_SHORT);

    /** The number of stores is unknown. So each gets this part of what the earlier ones have left. */
    private static final int STORE_DIVISOR = 32;

    private static final AtomicInteger RESERVED = new AtomicInteger();

    /** Files of a store on disk, which no connection can take. */
    public static final class Reservation implements AutoCloseable {
        private final AtomicInteger files;

        private Reservation(int files) {
            this.files = new AtomicInteger(files);
            RESERVED.addAndGet(files);
        }

        /** Returns how many files the store may have open. */
        public int files() {
            return files.get();
        }

        @Override
        public void close() {
            RESERVED.addAndGet(-files.getAndSet(0));
        }
    }

    private OpenFiles() {}

    /** Reserves files for a store on disk. It gets {@code least} even if they are {@linkplain #missing missing}. */
    public static Reservation reserve(int least, int most) {
        return new Reservation(share(RESERVED.get(), least, most));
    }

    private static int share(int reserved, int least, int most) {
        return Math.max(least, Math.min(most, (FOR_STORES - reserved) / STORE_DIVISOR));
    }

    /** Returns by how much the limit is too low for so many further calls of {@link #reserve}, or 0. Open connections keep their files. */
    public static int missing(int stores, int least, int most) {
        int reserved = RESERVED.get();
        for (int i = 0; i < stores; i++) {
            reserved += share(reserved, least, most);
        }
        int connections = reserved > FOR_STORES ? ConnectionCount.OF_PROCESS.used() : 0;
        return Math.max(0, Math.max(LEAST_ACCEPTED, connections) - unreserved(reserved));
    }

    private static int unreserved(int reserved) {
        return LIMIT - OWN - (reserved == 0 ? 0 : Math.max(reserved, FOR_STORES));
    }

    private static int readLimit() {
        long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : 0;
        return limit <= 0 ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, limit);
    }

    /** Returns the largest number of accepted connections, at all ports together. */
    static int maxAccepted() {
        return Math.max(LEAST_ACCEPTED, unreserved(RESERVED.get()));
    }

    /** Returns the largest number of connections that one port may accept. */
    public static int maxConnections() {
        return Math.min(LIMIT / 4, (maxAccepted() - 4 * maxShortConnections()) / 3);
    }

    /** Returns the largest number of short connections of one kind, such as those that have not sent their first byte. */
    public static int maxShortConnections() {
        return Math.min(MAX_SHORT, maxAccepted() / 16);
    }
}
