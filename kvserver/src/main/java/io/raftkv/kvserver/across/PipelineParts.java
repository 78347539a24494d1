package io.raftkv.kvserver.across;

import io.raftkv.kvserver.apply.ScriptDigests;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/**
 * Finds the commands of a pipeline that may go to their shards side by side, if only those of each key must keep their order. All commands of a
 * key get the same part. So their order also holds if the key moves meanwhile.
 *
 * <p>Threads: any; no state.
 */
final class PipelineParts {
    static final int[] NONE = {};

    private static final int NO_SHARD = -1;

    private PipelineParts() {}

    /** Returns the shard of each of the first commands. They end before a command that must wait for all earlier ones. */
    static int[] shardsOf(SlotOwners owners, List<Queued> pipeline, Predicate<Queued> travelsAlone) {
        int[] shards = new int[pipeline.size()];
        int count = 0;
        boolean storesScript = false;
        for (Queued queued : pipeline) {
            int shard = travelsAlone.test(queued) ? NO_SHARD : shardOf(owners, queued);
            // EVALSHA may name the script that an earlier EVAL stores in another shard.
            if (shard == NO_SHARD
                    || queued.database() != pipeline.get(0).database()
                    || storesScript && ScriptDigests.digestIn(queued) != null) {
                break;
            }
            storesScript |= ScriptDigests.textIn(queued) != null;
            shards[count++] = shard;
        }
        return count == shards.length ? shards : Arrays.copyOf(shards, count);
    }

    private static int shardOf(SlotOwners owners, Queued queued) {
        int shard = NO_SHARD;
        for (int key : queued.command().spec().keys(queued.args())) {
            int ofKey = owners.shardOf(KeySlot.of(queued.args()[key]));
            if (shard != NO_SHARD && shard != ofKey) {
                return NO_SHARD;
            }
            shard = ofKey;
        }
        return shard;
    }
}
