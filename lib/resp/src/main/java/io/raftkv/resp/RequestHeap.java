package io.raftkv.resp;

/**
 * Estimates the heap that a request takes until it is executed.
 *
 * <p>Threads: any; no state.
 */
public final class RequestHeap {
    /** The copies of a shorter request fit into the room that a server leaves for work. */
    public static final int LARGE_BYTES = 256 << 10;

    /** The arguments, the encoded write, its entry or parts, the arguments of the replica, and the new value. */
    private static final int COPIES = 5;
    /** Of these, so many have an array for each argument. */
    private static final int COPIES_OF_ARGUMENTS = 2;
    /**
     * The other leaders of a group may admit a request of the same size at the same moment, and this server cannot refuse their entries for long.
     * So a large request also reserves room for these.
     */
    private static final int COPIES_FOR_OTHER_LEADERS = 3;

    /** The copies that only the server of the client has: the arguments, and the encoded write. */
    private static final int COPIES_OF_RECEIVER = 2;

    private RequestHeap() {}

    /** Returns the heap of all copies of a request, whose arguments have {@code bytes} in all. */
    public static long of(long bytes, long arguments) {
        return COPIES * bytes
                + COPIES_FOR_OTHER_LEADERS * Math.max(0, bytes - LARGE_BYTES)
                + COPIES_OF_ARGUMENTS * RespLimits.ARGUMENT_BYTES * arguments;
    }

    /** Returns how much of the heap that requests have reserved lies outside the log and the replicas, once they have arrived. */
    public static long ofReceiver(long reservedBytes) {
        return reservedBytes / (COPIES + COPIES_FOR_OTHER_LEADERS) * COPIES_OF_RECEIVER;
    }
}
