package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.apply.Footprint;
import java.util.List;

/**
 * How a request meets the locks of transactions across shards, if it names its keys one by one. Other requests wait for any lock in their hash
 * slot.
 *
 * @param takesLocks whether the keys stay locked afterwards
 * @param mayWait if not, the reply to a conflict is {@link io.raftkv.kvserver.apply.AcrossEntries#LOCKED}
 */
public record KeyUse(Footprint footprint, boolean takesLocks, boolean mayWait) {
    /** Of a command that ends a transaction, changes a write stop, or frees a result. Other requests wait for it, so nothing may hold it back. */
    public static final KeyUse ENDS_TRANSACTION = waiting(Footprint.of(List.of(), List.of()));

    public static KeyUse waiting(Footprint footprint) {
        return new KeyUse(footprint, false, true);
    }
}
