package io.raftkv.kvserver.pubsub;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.shard.request.ShardRead;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cache of a client without cluster support, from one {@code CLIENT TRACKING} to the next. The server that leads a shard notes what the
 * client reads there. This is the server of the client itself, or another one, which then sends the invalidations to the server of the client.
 *
 * <p>Threads: the loop of the connection. {@link #invalidate}: any.
 */
public final class PlainCache {
    private final ChangeNotifier notifier;
    private final TrackedClient client;
    private final TrackedClient.Options options;

    PlainCache(ChangeNotifier notifier, TrackedClient client, TrackedClient.Options options) {
        this.notifier = notifier;
        this.client = client;
        this.options = options;
    }

    public TrackedClient.Options options() {
        return options;
    }

    /** Returns whether the client still uses its cache with these options. */
    @SuppressWarnings("ReferenceEquality") // The client may have turned tracking off, and on again with equal options.
    public boolean isCurrent() {
        return client.options() == options;
    }

    /** Returns whether the client may keep what the present command reads. */
    public boolean keepsReads() {
        return isCurrent() && client.mayKeep();
    }

    /** Returns a read that also notes what the client has read, if this server leads the shard. */
    public ShardRead observed(int shard, List<Key> keys, ShardRead read) {
        return keys.isEmpty() ? read : notifier.observed(client, shard, keys.toArray(Key[]::new), read);
    }

    /** See {@link TrackedClient#invalidate}. */
    public void invalidate(@Nullable Collection<Key> keys) {
        client.invalidate(keys);
    }
}
