package io.raftkv.raft.log;

import org.jspecify.annotations.Nullable;

/**
 * Locates consecutive entries of one term and group in a section of one file. The section can also contain records of
 * other groups, and outdated entries of this group. Of two entries with the same index, the later one is valid.
 *
 * @param segment null for entries whose file is missing (only during recovery)
 * @param from offset of the section's first record
 * @param to offset after the section's last record
 * @param bytes of the bodies; an estimate after the extent was clipped
 * @param growing whether following entries may be merged into this extent
 */
record Extent(
        @Nullable Segment segment,
        long from,
        long to,
        long term,
        long firstIndex,
        long lastIndex,
        long bytes,
        boolean growing) {
    /** Extents are merged up to this size, and always within one record. An extent is read from disk as a whole. */
    private static final long MERGED_BYTES = 128 << 10;

    /** Returns this extent merged with the one that follows it, or null if they cannot be merged. */
    @Nullable
    Extent mergedWith(Extent next) {
        boolean fits = growing
                && segment == next.segment
                && term == next.term
                && lastIndex + 1 == next.firstIndex
                && next.from >= from
                && (next.to == to || next.to - from <= MERGED_BYTES);
        return fits
                ? new Extent(segment, from, next.to, term, firstIndex, next.lastIndex, bytes + next.bytes, true)
                : null;
    }

    /** Returns the part of this extent with the indexes {@code [first, last]}. */
    Extent clipped(long first, long last) {
        long newFirst = Math.max(first, firstIndex);
        long newLast = Math.min(last, lastIndex);
        long share = bytes * (newLast - newFirst + 1) / (lastIndex - firstIndex + 1);
        // After a truncation the section may already contain the next index with another body, so the extent must not
        // grow.
        return new Extent(segment, from, to, term, newFirst, newLast, share, growing && newLast == lastIndex);
    }
}
