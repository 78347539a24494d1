package io.raftkv.kvserver.resources;

import io.raftkv.kvserver.engine.DiskStatus;
import io.raftkv.raft.RaftOptions;
import java.io.File;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Reports the disk of one server. The log and the shards on disk open later than the parts that show their state.
 *
 * <p>Threads: any.
 */
public final class ServerDisk {
    /** The space that a copy of the data leaves free: twice the reserve of the log, so that it never makes the server refuse writes. */
    public static final long COPY_RESERVE_BYTES = 2 * new RaftOptions().reserveBytes;

    private volatile Supplier<DiskStatus> shards = () -> DiskStatus.NONE;
    private volatile BooleanSupplier isNearlyFull = () -> false;

    /** Throws unless a disk keeps a reserve after so many further bytes. May block. */
    public static void requireRoom(File disk, long bytes, long reserveBytes) throws IOException {
        long usable = disk.getUsableSpace();
        if (usable - bytes < reserveBytes) {
            throw new IOException("the disk has " + (usable >> 20) + " MiB free, and " + (reserveBytes >> 20)
                    + " MiB must stay free");
        }
    }

    /** Sets the source of {@link #status}. */
    public void followShards(Supplier<DiskStatus> source) {
        shards = source;
    }

    /** Sets the source of {@link #isNearlyFull}. */
    public void followLog(BooleanSupplier source) {
        isNearlyFull = source;
    }

    /** Returns how the disk serves the shards that are on it. */
    public DiskStatus status() {
        return shards.get();
    }

    /** Returns whether the log has reached the reserve of its disk. */
    public boolean isNearlyFull() {
        return isNearlyFull.getAsBoolean();
    }
}
