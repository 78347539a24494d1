package io.raftkv.raft.log;

import java.io.IOException;
import java.util.function.LongSupplier;

/**
 * Measures the free space of the disk, so that requests can be refused long before a write fails.
 *
 * <p>Threads: the log's; the methods that return the last measurement: any.
 */
final class FreeSpace {
    /** Bytes written between two measurements, because a measurement takes longer than a small write. */
    private static final long STEP_BYTES = 1 << 20;

    private final Disk disk;
    private final long reserveBytes;
    private final long stepBytes;
    private final LongSupplier logBytes;
    private long askAt;
    private volatile long usableBytes = Long.MAX_VALUE;
    private volatile long measuredLogBytes;
    private volatile boolean isShort;

    /** @param logBytes returns the size of the files of the log */
    FreeSpace(Disk disk, long reserveBytes, LongSupplier logBytes) {
        this.logBytes = logBytes;
        this.disk = disk;
        this.reserveBytes = reserveBytes;
        this.stepBytes = Math.min(STEP_BYTES, reserveBytes / 8);
    }

    /** Measures the free space if enough was written since the last time, or always while it is low. */
    void written(long totalBytes) throws IOException {
        if (isLow() || totalBytes >= askAt) {
            askAt = totalBytes + stepBytes;
            measure();
        }
    }

    void measure() throws IOException {
        if (reserveBytes > 0) {
            usableBytes = disk.usableBytes();
            measuredLogBytes = logBytes.getAsLong();
            isShort = room() / 2 < measuredLogBytes;
        }
    }

    long logBytes() {
        return measuredLogBytes;
    }

    /** Returns whether the log is larger than half of the {@link #room} that is left. */
    boolean isShort() {
        return isShort;
    }

    /** Returns how many bytes can be written until half of the reserve is in use. Negative if more is in use. */
    long roomWithReserve() {
        return usableBytes - reserveBytes / 2;
    }

    /** Returns how many bytes of old entries may be copied to delete their files. */
    long roomForCopies() {
        return usableBytes / 4;
    }

    boolean isLow() {
        return usableBytes < reserveBytes;
    }

    /**
     * Returns how many bytes can be written until the space is low, as of the last measurement; {@link Long#MAX_VALUE}
     * without a reserve.
     */
    long room() {
        return reserveBytes == 0 ? Long.MAX_VALUE : Math.max(0, usableBytes - reserveBytes);
    }

    /**
     * Replaces {@code failure} by an explanation if the disk is full. A full disk ends the log too, because the next
     * write may be a vote.
     */
    IOException explained(IOException failure) {
        try {
            return disk.usableBytes() > STEP_BYTES || failure instanceof LogException
                    ? failure
                    : new LogException(
                            "log",
                            -1,
                            "the disk is full (" + failure.getMessage() + ")",
                            "no acknowledged data is lost. Free some space and restart the server",
                            failure);
        } catch (IOException e) {
            failure.addSuppressed(e);
            return failure;
        }
    }
}
