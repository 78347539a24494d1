package io.raftkv.raft.log;

import java.io.IOException;

/** The requested entries were deleted from the log, because a snapshot contains them. */
public final class CompactedException extends IOException {
    private static final long serialVersionUID = 1;

    /** @param startIndex the last deleted entry */
    public CompactedException(long groupId, long index, long startIndex) {
        super("entry " + index + " of group " + groupId + " is no longer in the log, which starts after index "
                + startIndex + "; a snapshot contains it");
    }
}
