package io.raftkv.raft.sim;

/**
 * An operation as its client has seen it.
 *
 * @param called the time of the first attempt
 * @param returned the time of the reply; {@link #NEVER} without a reply: then the operation may take effect at any
 *     time, or never
 * @param result undefined without a reply
 */
public record Operation<I>(int client, I input, long called, long returned, Object result) {
    public static final long NEVER = Long.MAX_VALUE;

    public boolean isKnown() {
        return returned != NEVER;
    }

    @Override
    public String toString() {
        return "[" + called + ", " + (isKnown() ? returned : "?") + "] client " + client + " " + input
                + (isKnown() ? " -> " + result : "");
    }
}
