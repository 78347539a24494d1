package io.raftkv.kvserver.tools;

import io.raftkv.rdb.DumpOutput;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Several shards as one stream. Each is released as soon as it is encoded.
 *
 * <p>Threads: that of the stream.
 */
final class FrozenShards implements BackupStream.Source {
    private final Deque<FrozenShard> left = new ArrayDeque<>();

    void add(FrozenShard shard) {
        left.add(shard);
    }

    @Override
    public void encode(DumpOutput out) {
        while (!left.isEmpty()) {
            left.element().encode(out);
            left.remove().release();
        }
    }

    @Override
    public long readerBytes() {
        return left.stream().mapToLong(FrozenShard::readerBytes).max().orElse(0);
    }

    @Override
    public boolean isInTheWay() {
        return left.stream().anyMatch(FrozenShard::isInTheWay);
    }

    @Override
    public @Nullable String obstacle() {
        for (FrozenShard shard : left) {
            String obstacle = shard.obstacle();
            if (obstacle != null) {
                return obstacle;
            }
        }
        return null;
    }

    @Override
    public void release() {
        left.forEach(FrozenShard::release);
        left.clear();
    }
}
