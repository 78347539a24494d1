package io.raftkv.kvserver.resources;

import io.raftkv.kvserver.engine.DiskStatus;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Reports the disk of one server. The log and the shards on disk open later than the parts that show their state.
 *
 * <p>Threads: any.
 */
public final class ServerDisk {
    private volatile Supplier<DiskStatus> shards = () -> DiskStatus.NONE;
    private volatile BooleanSupplier isNearlyFull = () -> false;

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
