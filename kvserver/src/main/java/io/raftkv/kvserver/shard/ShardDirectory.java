package io.raftkv.kvserver.shard;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.resp.RespValue;
import org.jspecify.annotations.Nullable;

/**
 * Finds servers, and builds the replies that redirect clients.
 *
 * <p>Threads: any.
 */
public interface ShardDirectory {

    /** Returns the announced address of a server, or null if it is unknown. */
    @Nullable
    HostPort addressOf(long serverId);

    /** Returns the shard of each hash slot, as far as this server knows. The result stays the same object until a slot moves. */
    SlotOwners owners();

    /** Returns the reply to a request for a shard that this server does not lead. */
    RespValue redirect(int shard, int hashSlot);

    /**
     * Returns the reply to a request for a shard that has elected no leader in time. It names the shard and the reason.
     *
     * @param ledLast whether the replica of this server was the last leader. It may be cut off, while the other servers have a new
     *     leader. So the client is redirected to one of them if a majority is up
     */
    RespValue leaderless(int shard, int hashSlot, boolean ledLast);

    /** Returns the reply that sends a client to another server. */
    static RespValue moved(int hashSlot, HostPort to) {
        return RespValue.error("MOVED " + Math.max(0, hashSlot) + " " + to.host() + ":" + to.port());
    }
}
