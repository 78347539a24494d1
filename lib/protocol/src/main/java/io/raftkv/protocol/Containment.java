package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;

/** The reply to RKV.FEED HISTORY: whether the history of a cluster has all changes up to a cursor. Ordered from the best to the worst. */
@Internal
public enum Containment {
    CONTAINED,
    /** There is no proof either way. */
    UNKNOWN,
    /** The cluster has gone back in time, or the cursor is of another cluster. */
    LOST;

    /** Returns the result for two parts of a cursor together. */
    public Containment and(Containment other) {
        return compareTo(other) >= 0 ? this : other;
    }

    public RespValue toReply() {
        return RespValue.simple(name());
    }

    public static Containment of(RespValue reply) {
        return valueOf(reply.asText());
    }
}
