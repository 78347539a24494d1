package io.raftkv.cli.combined;

import io.raftkv.config.MemoryLimit;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.StorageEngine;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.OpenFiles;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the settings of a node with the memory and the files that its process can have.
 *
 * <p>Threads: any; no state.
 */
final class MachineLimits {
    private static final Logger LOG = LoggerFactory.getLogger(MachineLimits.class);

    /** The default of {@code maxmemory}. The rest of the heap is needed to serve. */
    private static final int DATA_PERCENT = 70;

    /** A cache evicts from this part of {@code maxmemory} on. */
    private static final double USABLE = 0.9;
    /** The data take this part of a {@code maxmemory} that is raised for them. */
    private static final double FILLED = 0.8;

    /** The start script sets this property if it has chosen the heap, and the machine is too small. */
    private static final String MISSING = "raftkv.missing.mib";

    private MachineLimits() {}

    /** Returns the heap that {@code maxmemory} needs, or 0. */
    static long neededHeapBytes(NodeSettings settings) {
        return heapBytesFor(
                settings.server().get("maxmemory", MemoryLimit.class).bytes());
    }

    static long heapBytesFor(long maxmemoryBytes) {
        long bytes = maxmemoryBytes / DATA_PERCENT * 100;
        return bytes == 0 ? 0 : bytes + NodeCoordinator.bytesOf(bytes) + Ledger.LEAST_HEAP_BYTES / 2;
    }

    /** Returns whether a server keeps data with this {@code used_memory}, and still accepts writes. */
    static boolean hasRoomFor(long usedBytes, ServerConfig server) {
        return server.engine() == StorageEngine.ROCKSDB
                || usedBytes <= server.maxMemory().of(Runtime.getRuntime().maxMemory()) * USABLE;
    }

    /** Returns the {@code maxmemory} for data with this {@code used_memory}. */
    static long maxmemoryMibFor(long usedBytes) {
        return ((long) (usedBytes / FILLED) >> 20) + 1;
    }

    /** Logs it if {@code maxmemory} cannot have its full effect. */
    static void warnOfMemory(ServerConfig server) {
        MemoryLimit limit = server.maxMemory();
        long dataBytes = limit.of(Runtime.getRuntime().maxMemory());
        long missingMib = Long.getLong(MISSING, 0);
        if (missingMib > 0) {
            LOG.warn(
                    "this machine or container lacks about {} MiB for a full node, and maxmemory is {} here; give it more memory, or lower maxmemory",
                    missingMib,
                    Ledger.text(dataBytes));
        } else if (limit.bytes() > dataBytes) {
            LOG.warn(
                    "the heap allows only {} of maxmemory; raise -Xmx in RAFTKV_JAVA_OPTS, or leave it out",
                    Ledger.text(dataBytes));
        }
    }

    /** The same for {@code maxclients}. The server must have started, because its engine reserves files. */
    static void warnOfFiles(ServerConfig server) {
        int clients = 2 * OpenFiles.maxConnections(); // The plain port and the cluster port.
        if (clients < server.maxConnections()) {
            LOG.warn(
                    "maxclients is {} instead of {}, because the process can open too few files; raise the limit (ulimit -n)",
                    clients,
                    server.maxConnections());
        }
    }
}
