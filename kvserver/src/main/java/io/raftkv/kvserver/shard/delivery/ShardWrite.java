package io.raftkv.kvserver.shard.delivery;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import java.util.function.Supplier;

/**
 * A write that is not encoded yet. A large one is encoded in the background.
 *
 * @param shard see {@link ShardTask}
 * @param keys all in {@code hashSlot}; none if the write must wait for all earlier commands of its connection
 * @param takesMemory whether the write is refused above {@code maxmemory}
 * @param header returns the session header of the write, with any command
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record ShardWrite(
        int shard,
        int hashSlot,
        Key[] keys,
        RequestSize size,
        boolean takesMemory,
        Encoder encoder,
        Supplier<Bytes> header) {
    public static final Key[] NO_KEYS = {};

    /** Encodes a write. Threads: any. */
    public interface Encoder {
        Bytes encode() throws CommandException;
    }

    /** Creates a write without a session. */
    public ShardWrite(int shard, int hashSlot, Key[] keys, RequestSize size, boolean takesMemory, Encoder encoder) {
        this(shard, hashSlot, keys, size, takesMemory, encoder, () -> SessionCommand.plain(Bytes.EMPTY));
    }

    /** Encodes the write now. */
    public ShardTask toTask() throws CommandException {
        Bytes write = encoder.encode();
        ShardTask task = keys.length == 0
                ? ShardTask.writeShard(hashSlot, write, takesMemory)
                : ShardTask.write(keys, write, takesMemory);
        return task.inShard(shard);
    }
}
