package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * What one shard executes of some commands on the cluster's keys. They take effect in all their shards, or in none (docs/adr/0038).
 *
 * <p>Threads: immutable.
 *
 * @param commands in database 0
 */
public record TransactionPart(Terms terms, List<Watched> watched, List<Queued> commands) {
    /**
     * What all parts of a transaction have in common.
     *
     * @param shards all that have a part, in ascending order. The last one is the home
     * @param patienceMs after this time, other servers end the transaction
     * @param database the number to which the rights of scripts refer
     * @param isPipeline whether the client has sent single commands. They are {@linkplain AcrossEntries#TOO_MUCH refused} if their replies are large
     */
    public record Terms(TransactionId id, List<Integer> shards, int patienceMs, int database, boolean isPipeline) {
        /** Returns the shards that lock their keys. */
        public List<Integer> others() {
            return shards.subList(0, shards.size() - 1);
        }

        public int home() {
            return shards.get(shards.size() - 1);
        }

        /** Reads {@code id | i32 patience | u8 database | u8 pipeline | u16 shard*}. */
        static Terms read(byte[] bytes) {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            TransactionId id = TransactionId.read(in);
            int patienceMs = in.getInt();
            int database = in.get();
            boolean isPipeline = in.get() == 1;
            List<Integer> shards = new ArrayList<>();
            while (in.hasRemaining()) {
                shards.add((int) in.getChar());
            }
            return new Terms(id, shards, patienceMs, database, isPipeline);
        }

        byte[] toBytes() {
            ByteBuffer out = ByteBuffer.allocate(TransactionId.BYTES + Integer.BYTES + 2 + 2 * shards.size());
            out.put(id.toBytes()).putInt(patienceMs).put((byte) database).put((byte) (isPipeline ? 1 : 0));
            shards.forEach(shard -> out.putChar((char) shard.intValue()));
            return out.array();
        }
    }

    public Footprint footprint() {
        return Footprint.of(watched, commands);
    }
}
