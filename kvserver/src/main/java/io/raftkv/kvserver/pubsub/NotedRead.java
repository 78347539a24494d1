package io.raftkv.kvserver.pubsub;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A read of a client that may keep the reply. It gets an invalidation when the keys change later, or have changed during the read.
 *
 * <p>Threads: as {@link ShardRead}.
 */
final class NotedRead implements ShardRead {
    private final TrackedClient client;
    private final Supplier<@Nullable ShardChanges> shard;
    private final Key[] keys;
    private final ShardRead read;

    /** @param shard returns the shard of the keys if the caller runs on its loop; or null */
    NotedRead(TrackedClient client, Supplier<@Nullable ShardChanges> shard, Key[] keys, ShardRead read) {
        this.client = client;
        this.shard = shard;
        this.keys = keys;
        this.read = read;
    }

    @Override
    public RespValue read(View view) {
        ShardChanges changes = shard.get();
        if (changes != null) {
            changes.read(client, view.database(), keys);
        }
        return read.read(view);
    }

    @Override
    public void servedBy(Ownership server) {
        read.servedBy(server);
    }

    @Override
    public long replyBytes(View view) {
        return read.replyBytes(view);
    }

    /** The keys may have changed since the state was frozen. */
    @Override
    public void repliedFromFrozenState() {
        client.invalidate(List.of(keys));
    }
}
