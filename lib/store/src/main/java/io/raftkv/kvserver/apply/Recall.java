package io.raftkv.kvserver.apply;

import io.raftkv.resp.RespValue;

/**
 * Limits the memory that the results of concurrent writes take together. A leader does not know the size of a result when it proposes a write.
 * So results count in {@link CommandLog#addedBytes}. If they use up a part of their {@link Allowance}, that sum leaps. The log then executes
 * none of the writes that were proposed before the leap, and the leader proposes them again, in their order.
 *
 * <p>Threads: any; no state.
 */
public final class Recall {
    /** The result of a recalled write. No session keeps it, and no client receives it. */
    public static final RespValue RESULT = RespValue.error("TRYAGAIN earlier results use up the memory");

    /** Shorter results do not count. */
    private static final int LEAST_RESULT_BYTES = 16 << 10;
    /** One for the session, and one for the client. */
    private static final int COPIES = 2;
    /** The rest of an allowance is for the write itself, and for other shards. */
    private static final int ALLOWANCE_PART = 8;

    private static final long LEAP_BYTES = 1L << 36;
    /** An allowance has only the lower bits of the sum. So a larger difference means that a manual repair has lowered the sum. */
    private static final long MOST_BYTES = 1L << 40;

    private Recall() {}

    /** Returns what a result adds to the sum, which has the value {@code addedBytes} so far. */
    static long bytesOf(RespValue result, Allowance allowance, long addedBytes) {
        long length = ReplySize.encoded(result);
        if (length < LEAST_RESULT_BYTES) {
            return 0;
        }
        long bytes = COPIES * length;
        return allowance.addedSince(addedBytes) + bytes > allowance.bytes() / ALLOWANCE_PART
                ? LEAP_BYTES + bytes
                : bytes;
    }

    /** Returns the real bytes in a growth of the sum. A write in {@link WriteParts} is not recalled, because its order does not depend on that. */
    static long withoutLeaps(long addedSince) {
        return covers(addedSince) ? addedSince % LEAP_BYTES : addedSince;
    }

    /** Returns whether a write is recalled, given by how much the sum has grown since it was proposed. */
    public static boolean covers(long addedSince) {
        return addedSince >= LEAP_BYTES && addedSince < MOST_BYTES;
    }
}
