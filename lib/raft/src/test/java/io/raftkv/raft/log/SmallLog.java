package io.raftkv.raft.log;

import io.raftkv.raft.RaftOptions;

/** Settings of a log with small files, so that a short test fills and deletes many of them. */
public final class SmallLog {
    private SmallLog() {}

    public static RaftOptions options(int segmentBytes) {
        return in(new RaftOptions(), segmentBytes);
    }

    /** Returns {@code options} with a small log, without a limit for the number of files and without a reserve. */
    public static RaftOptions in(RaftOptions options, int segmentBytes) {
        return options.with(o -> {
            o.segmentBytes = segmentBytes;
            o.stagingBytes = 4 << 10;
            o.preallocateBytes = 0;
            o.maxSegments = Integer.MAX_VALUE;
            o.reserveBytes = 0;
        });
    }
}
