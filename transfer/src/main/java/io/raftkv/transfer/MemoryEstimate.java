package io.raftkv.transfer;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.kvserver.MemoryTrial;
import io.raftkv.rdb.RdbCode;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import java.io.IOException;

/**
 * Sums the memory that values take in a server. It holds only some MiB of them at a time, so it can run beside the Redis that has these data.
 *
 * <p>Threads: one.
 */
public final class MemoryEstimate implements Visitor {
    private static final long TRIAL_BYTES = 16 << 20;

    private final int level;
    private final long nowMs;
    private MemoryTrial trial;
    private long keys;
    private long earlierBytes;
    /** The reply to the last part of a large value in this trial, or 0. */
    private long position;

    /** @param nowMs keys with an earlier deadline do not count */
    public MemoryEstimate(int level, long nowMs) {
        this.level = level;
        this.nowMs = nowMs;
        this.trial = new MemoryTrial(level, nowMs);
    }

    public long keys() {
        return keys;
    }

    /** Returns about what {@code used_memory} would be. */
    public long bytes() {
        return earlierBytes + trial.bytes();
    }

    @Override
    public void value(int database, RdbRecord.Value value) throws IOException {
        if (value.deadlineMs() <= nowMs || database >= DatabaseLayout.COUNT) {
            return;
        } else if (value.isFirst()) {
            keys++;
            position = 0;
        }
        // The later parts of a stream refer to its earlier ones.
        if (trial.bytes() > TRIAL_BYTES && (value.isFirst() || !RdbCode.isStream(value.payload()[0]))) {
            earlierBytes = bytes();
            trial = new MemoryTrial(level, nowMs);
            position = 0;
        }
        RespValue reply = trial.write(
                database,
                value.isWhole()
                        ? PayloadCommands.restore(value, true)
                        : PayloadCommands.extend(value.key(), position, value.payload(), Integer.MAX_VALUE));
        if (reply.isError()) {
            throw new Inspection.Damaged(value.key(), new IOException(reply.errorMessage()));
        } else if (!value.isWhole()) {
            position = reply.asLong();
        }
    }
}
