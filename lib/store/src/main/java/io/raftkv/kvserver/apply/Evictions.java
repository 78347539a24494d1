package io.raftkv.kvserver.apply;

import io.raftkv.config.EvictionPolicy;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The entry that removes keys to make room. The leader chooses them by what only it knows, and names each with its version. So all replicas
 * remove the same keys, and a key that was written meanwhile stays.
 *
 * <pre>
 * arguments = (key | version)* | score?
 * score     = u8 scale | i64 worth | i64 needed bytes
 * </pre>
 *
 * <p>The score changes no data. It tells the leaders of the other shards how much the keys of this one are worth.
 *
 * <p>Threads: any; no state.
 */
public final class Evictions {
    private Evictions() {}

    /** A key that may be removed. */
    public record Victim(Key key, long version) {}

    /** What a policy measures. Only keys on one scale can be compared. The order of the constants is part of the format. */
    public enum Scale {
        /** The time of the last use or change. */
        AGE,
        FREQUENCY,
        DEADLINE,
        /** All keys are worth the same. */
        NONE;

        public static Scale of(EvictionPolicy policy) {
            return switch (policy) {
                case ALLKEYS_LRU, VOLATILE_LRU, ALLKEYS_LRM, VOLATILE_LRM -> AGE;
                case ALLKEYS_LFU, VOLATILE_LFU -> FREQUENCY;
                case VOLATILE_TTL -> DEADLINE;
                case ALLKEYS_RANDOM, VOLATILE_RANDOM, NOEVICTION -> NONE;
            };
        }
    }

    /**
     * What a leader has found in its shard.
     *
     * @param worth the best of the keys that it would evict next
     * @param neededBytes the logical bytes that it asks other shards to evict, because their keys are worse
     */
    public record Score(Scale scale, long worth, long neededBytes) {
        private static final int BYTES = 1 + 2 * Long.BYTES;

        private byte[] toBytes() {
            return ByteBuffer.allocate(BYTES)
                    .put((byte) scale.ordinal())
                    .putLong(worth)
                    .putLong(neededBytes)
                    .array();
        }

        private static Score of(byte[] bytes) {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            return new Score(Scale.values()[in.get()], in.getLong(), in.getLong());
        }
    }

    /** Learns of each entry, on every replica. Threads: that which applies the entry. */
    public interface Listener {
        /**
         * @param timeMs the cluster time of the entry
         * @param removedBytes logical bytes
         * @param score null if the entry has none
         */
        void applied(long timeMs, long removedBytes, @Nullable Score score);
    }

    /** Returns the entry for keys of one database. Its result is the number of removed keys. */
    public static Bytes encode(int database, List<Victim> victims) {
        return encode(database, victims, null);
    }

    /** The same, with a score. That needs {@link Feature#EVICTION_SCORES}. */
    public static Bytes encode(int database, List<Victim> victims, @Nullable Score score) {
        List<byte[]> args = new ArrayList<>();
        args.add(new byte[0]);
        for (Victim victim : victims) {
            args.add(victim.key.bytes());
            args.add(Decimal.bytesOf(victim.version));
        }
        if (score != null) {
            args.add(score.toBytes());
        }
        Feature feature = score == null ? Feature.EVICTION : Feature.EVICTION_SCORES;
        return SessionCommand.plainAround(LoggedCommand.encode(
                feature.level(),
                LoggedCommand.EVICT,
                database,
                args.toArray(byte[][]::new),
                SessionCommand.ROOM_BYTES));
    }

    /** Returns the number of removed keys. */
    static int apply(Tx tx, byte[][] args, Footprints locked, Listener listener) {
        int removed = 0;
        long bytes = 0;
        for (int i = 1; i + 1 < args.length; i += 2) {
            Key key = Key.of(args[i]);
            boolean isLocked = tx.database() == 0 && locked.contains(key);
            if (!isLocked && tx.contains(key) && tx.version(key) == Decimal.valueOf(args[i + 1])) {
                bytes += tx.bytes(key);
                tx.remove(key);
                removed++;
            }
        }
        listener.applied(tx.timeMs(), bytes, args.length % 2 == 0 ? Score.of(args[args.length - 1]) : null);
        return removed;
    }
}
