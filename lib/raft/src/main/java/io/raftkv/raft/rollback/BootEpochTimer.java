package io.raftkv.raft.rollback;

import io.raftkv.raft.EventLoop;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Starts a new boot epoch periodically, if the log was written since the last one. Threads: the first event loop. */
public final class BootEpochTimer {
    private final EventLoop loop;
    private final BootHandshake handshake;
    private final LongSupplier logRecords;
    private final long nanos;
    private EventLoop.@Nullable Scheduled next;
    private long recordsBefore;

    /** @param logRecords number of records written to the log so far */
    public BootEpochTimer(EventLoop loop, BootHandshake handshake, LongSupplier logRecords, int epochMs) {
        this.loop = loop;
        this.handshake = handshake;
        this.logRecords = logRecords;
        this.nanos = TimeUnit.MILLISECONDS.toNanos(epochMs);
    }

    public void start() {
        next = loop.schedule(nanos, () -> {
            long records = logRecords.getAsLong();
            if (records != recordsBefore) {
                recordsBefore = records;
                handshake.startEpoch();
            }
            start();
        });
    }

    public void stop() {
        if (next != null) {
            next.cancel();
            next = null;
        }
    }
}
