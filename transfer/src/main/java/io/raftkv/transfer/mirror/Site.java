package io.raftkv.transfer.mirror;

import io.netty.channel.EventLoopGroup;
import io.raftkv.transfer.redis.RedisSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The target of a mirror, as far as it can be used without the source. {@link Pairing} describes the components.
 *
 * <p>Threads: immutable.
 */
record Site(List<RedisSource> seeds, @Nullable Integer database, String clusterId, EventLoopGroup loops) {
    /** Returns the database of the marker. */
    int home() {
        return database == null ? 0 : database;
    }

    /** Returns whether a database belongs to the mirror. */
    boolean owns(int number) {
        return database == null || database == number;
    }

    /** Returns the name for messages. */
    String name() {
        return seeds.get(0).address() + (home() == 0 ? "" : "/" + database);
    }
}
