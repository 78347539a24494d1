package io.raftkv.config;

import java.util.Locale;

/**
 * Where the databases of clients without cluster support lie.
 *
 * <p>Threads: immutable.
 */
public enum DatabaseLayout {
    /** All databases lie in shard 0, so that a command can use several of them. */
    TOGETHER,
    /** The databases lie in different shards, as far as there are enough. */
    SPREAD;

    /** The number of databases, as in Redis. */
    public static final int COUNT = 16;

    /**
     * Returns the shard of a database. Both are numbered from 0.
     *
     * @param shards the number with which the cluster was created. Splits and merges move no database
     */
    public int shardOf(int database, int shards) {
        return this == TOGETHER ? 0 : database % shards;
    }

    /** Returns how many shards have databases. They are the first ones. */
    public int shardsUsed(int shards) {
        return Math.min(shards, this == TOGETHER ? 1 : COUNT);
    }

    /** Returns the layout with this name; {@link #TOGETHER} if there is none. */
    public static DatabaseLayout of(String name) {
        return name.equals(SPREAD.toString()) ? SPREAD : TOGETHER;
    }

    /** Returns the name in files and replies. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
