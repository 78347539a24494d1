package io.raftkv.kvserver.shard;

import io.raftkv.resp.RespConnection;

/**
 * Acts on each write of a client, around its reply.
 *
 * <p>Threads: the loop of the shard.
 */
@FunctionalInterface
public interface WriteListener {
    /**
     * Is called before the reply, after which the connection may execute its next commands at once.
     *
     * @return runs after the reply, and before the next write is applied; not if the write is turned away
     */
    Runnable beforeReply(RespConnection writer);
}
