package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.resp.RespValue;

/**
 * A key that must not have changed when a transaction is executed.
 *
 * @param shard whose log has given the version. In another shard, a changed key could have the same one
 */
public record Watched(int database, Key key, long version, int shard) {
    /** For a key that never changes its shard, and for one that must be absent. */
    public static final int ANY_SHARD = -1;

    public Watched(int database, Key key, long version) {
        this(database, key, version, ANY_SHARD);
    }

    /** Returns an item of the reply that gives the versions of keys: a version, or {@code [version, shard]} for a key of the cluster. */
    public static RespValue toReply(long version, int shard) {
        RespValue number = RespValue.integer(version);
        return shard == ANY_SHARD ? number : RespValue.array(number, RespValue.integer(shard));
    }

    /**
     * Reads an item of {@link #toReply}.
     *
     * @param selected the database of the client, which may stand for the keys of the cluster
     */
    public static Watched of(int selected, Key key, RespValue item) {
        return item instanceof RespValue.Array pair
                ? new Watched(0, key, pair.items().get(0).asLong(), (int)
                        pair.items().get(1).asLong())
                : new Watched(selected, key, item.asLong());
    }

    /** Returns whether the version can be compared in the shard that has the key now. */
    public boolean isValidIn(int owner) {
        return shard == ANY_SHARD || shard == owner;
    }
}
