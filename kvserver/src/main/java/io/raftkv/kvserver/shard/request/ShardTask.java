package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.raft.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * What a client wants of one shard: a write or a read, which may wait for its keys.
 *
 * <p>Threads: immutable, except {@code blocking}.
 *
 * @param shard {@link #BY_SLOT} for the one that has the hash slot
 * @param hashSlot the shard must serve it; {@link #NO_SLOT} for work on the shard itself or on its plain databases
 * @param database of a read
 * @param positions of the keys. A task without any is a barrier in the {@code PipelineOrder}
 * @param write null for a read
 * @param takesMemory whether the write is refused above {@code maxmemory}
 * @param read null for a write
 * @param blocking null if the command never waits for its keys
 * @param isForAnyReplica whether a follower may serve this read
 * @param keyUse null if the task uses one hash slot, or no keys of the cluster
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record ShardTask(
        int shard,
        int hashSlot,
        int database,
        long[] positions,
        @Nullable Bytes write,
        boolean takesMemory,
        @Nullable ShardRead read,
        @Nullable BlockingCall blocking,
        boolean isForAnyReplica,
        @Nullable KeyUse keyUse) {
    public static final int BY_SLOT = -1;
    public static final int NO_SLOT = -1;

    private static final long[] NO_KEYS = {};

    /** Creates a write of keys in one hash slot. */
    public static ShardTask write(Key[] keys, Bytes write, boolean takesMemory) {
        return new ShardTask(
                BY_SLOT, keys[0].hashSlot(), 0, positionsOf(keys), write, takesMemory, null, null, false, null);
    }

    /** Creates a read of keys in one hash slot. */
    public static ShardTask read(Key[] keys, ShardRead read) {
        return new ShardTask(BY_SLOT, keys[0].hashSlot(), 0, positionsOf(keys), null, false, read, null, false, null);
    }

    /** Creates a read of keys in a whole database of the plain port. */
    public static ShardTask readDatabase(int shard, int database, Key[] keys, ShardRead read) {
        return new ShardTask(shard, NO_SLOT, database, positionsOf(keys), null, false, read, null, false, null);
    }

    /** Creates a write of any keys of the shard that holds a hash slot. */
    public static ShardTask writeShard(int hashSlot, Bytes write, boolean takesMemory) {
        return new ShardTask(BY_SLOT, hashSlot, 0, NO_KEYS, write, takesMemory, null, null, false, null);
    }

    /** Creates a read of any keys of the shard that holds a hash slot. */
    public static ShardTask readShard(int hashSlot, int database, ShardRead read) {
        return new ShardTask(BY_SLOT, hashSlot, database, NO_KEYS, null, false, read, null, false, null);
    }

    /**
     * Creates a command that waits until its keys have something for it. A write of a session does not wait again if it is executed in vain,
     * because another attempt needs another number in the session.
     *
     * @param write null if the command only reads
     */
    public static ShardTask blocking(int hashSlot, @Nullable Bytes write, boolean takesMemory, BlockingCall call) {
        return new ShardTask(
                BY_SLOT,
                hashSlot,
                call.database(),
                NO_KEYS,
                write,
                takesMemory,
                write == null ? call : null,
                call,
                false,
                null);
    }

    /** Returns this read as one that a follower may serve. It stays linearizable. */
    public ShardTask atAnyReplica() {
        return new ShardTask(shard, hashSlot, database, positions, write, takesMemory, read, blocking, true, keyUse);
    }

    /** Returns this task for one shard. If that does not serve the hash slot, the reply is {@link io.raftkv.protocol.WrongShard}. */
    public ShardTask inShard(int number) {
        return number == shard
                ? this
                : new ShardTask(
                        number,
                        hashSlot,
                        database,
                        positions,
                        write,
                        takesMemory,
                        read,
                        blocking,
                        isForAnyReplica,
                        keyUse);
    }

    /** Returns this task with the keys that it uses, in any hash slots. */
    public ShardTask using(@Nullable KeyUse keys) {
        return keys == null
                ? this
                : new ShardTask(
                        shard,
                        hashSlot,
                        database,
                        positions,
                        write,
                        takesMemory,
                        read,
                        blocking,
                        isForAnyReplica,
                        keys);
    }

    @SuppressWarnings("ReferenceEquality") // A part without keys has an equal use.
    public boolean endsTransaction() {
        return keyUse == KeyUse.ENDS_TRANSACTION;
    }

    private static long[] positionsOf(Key[] keys) {
        long[] positions = new long[keys.length];
        for (int i = 0; i < keys.length; i++) {
            positions[i] = keys[i].position();
        }
        return positions;
    }
}
