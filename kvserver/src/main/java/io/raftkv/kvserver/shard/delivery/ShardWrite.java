package io.raftkv.kvserver.shard.delivery;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.shard.request.KeyUse;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.raft.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * A write that is not encoded yet. A large one is encoded in the background.
 *
 * @param shard see {@link ShardTask}
 * @param keys all in {@code hashSlot}; none if the write must wait for all earlier commands of its connection
 * @param usesSlot whether the write can reach further keys of the hash slot
 * @param takesMemory whether the write is refused above {@code maxmemory}
 * @param keyUse see {@link ShardTask}
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record ShardWrite(
        int shard,
        int hashSlot,
        Key[] keys,
        boolean usesSlot,
        RequestSize size,
        boolean takesMemory,
        @Nullable KeyUse keyUse,
        Encoder encoder) {
    public static final Key[] NO_KEYS = {};

    /** Encodes a write. Threads: any. */
    public interface Encoder {
        Bytes encode() throws CommandException;
    }

    /** Encodes the write now. */
    public ShardTask toTask() throws CommandException {
        Bytes write = encoder.encode();
        ShardTask task = keys.length == 0
                ? ShardTask.writeShard(hashSlot, write, takesMemory)
                : ShardTask.write(keys, write, takesMemory);
        return task.inShard(shard).using(keyUse);
    }
}
