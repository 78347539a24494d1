package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;

/** Reads the keys of a shard. Threads: the loop of the shard, or a background thread if the read takes many steps. */
public interface ShardRead {
    String TOO_LARGE = "ERR the reply would have ";

    /** @throws io.raftkv.kvserver.engine.TooManyStepsException if the read must run in the background */
    RespValue read(View view);

    /** Names the shard, and the slots that it has in the state that is read next. Threads: the loop of the shard. */
    default void servedBy(Ownership shard) {}

    /** Returns the approximate size of the reply in bytes; 0 if it is always small. */
    default long replyBytes(View view) {
        return 0;
    }

    /**
     * The client has the reply of a read that ran in the background. The shard may have changed since the read began. Threads: the loop of
     * the shard.
     */
    default void repliedFromFrozenState() {}

    /** Returns the reply to a read whose result would be too large. */
    static RespValue tooLarge(long bytes, long most) {
        return RespValue.error(TOO_LARGE + bytes + " bytes, allowed are " + most
                + " (1/16 of the heap); read less at once, or give the servers a larger heap (-Xmx)");
    }

    static boolean isTooLarge(RespValue reply) {
        return reply.isError() && reply.errorMessage().startsWith(TOO_LARGE);
    }
}
