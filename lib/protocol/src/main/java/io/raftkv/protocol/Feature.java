package io.raftkv.protocol;

import io.raftkv.config.Internal;

/**
 * Lists all that depends on the {@link FeatureLevel} of a cluster or a log entry. Code names the feature that it needs, never a number.
 *
 * <p>A released row never changes, because old entries must keep their results. A new command, format or result is a new row with the level
 * after that of the newest release.
 *
 * <p>Threads: immutable.
 */
@Internal
public enum Feature {
    STRINGS(1, "Strings, expiry, exactly-once writes, and moves of shards."),

    REDIS_7(2, "The further types, the transactions and the scripts of Redis 7.0."),
    REPLICA_COMPARISON(2, "Replicas compare checksums at marks in the log."),

    USERS(3, "Users and their rights, also in scripts."),
    FORWARDING(3, "The plain port, and commands for all shards."),

    REDIS_8(4, "The commands and results of Redis 8 and Valkey 9, in place of those of Redis 7.0."),
    FIELD_DEADLINES(4, "Fields of hashes can expire."),
    WHOLE_WRITES(4, "A write runs to its end or changes nothing, in place of fixed limits for each command."),
    LARGE_REQUESTS(4, "Requests above 8 MiB, which travel as several entries."),
    EVICTION(4, "Eviction of keys."),
    TRANSFERS(4, "Backup and restore of large values and of the coordinator's state, and live imports."),
    SERVICES(4, "Elections, locks, and slots with versions and owners."),
    ZONES(4, "Zones, spare servers, and the replacement of dead servers."),
    SPLITS(4, "Splits, merges, and the balance of shards."),
    CLUSTER_SETTINGS(4, "Settings of the whole cluster."),
    DATABASE_RIGHTS(4, "Rules that limit a user to databases."),
    FOLLOWER_READS(4, "Followers serve reads after `READONLY`."),
    SENTINEL(4, "All servers name one master to clients of Sentinel."),
    SHARED_CLIENT_LIST(4, "`CLIENT LIST` and `CLIENT KILL` at the plain port cover all servers."),

    GROWTH_AT_THE_LIMIT(5, "While the heap is nearly full, each command that would add data is refused."),
    PARTIAL_BACKUPS(5, "Backups that leave out databases."),
    ROOM_FOR_REPLICAS(5, "A shard moves only to servers that have room for it."),
    EVICTION_SCORES(5, "Eviction compares the keys of different shards."),
    RECIPES(5, "Semaphores and read locks, periods of jobs, and data of members."),
    SENTINEL_PORTS(5, "Sentinels name replicas, and the Sentinel ports of other servers."),
    RESULTS_OF_REDIS_8_8(
            5,
            "`WAIT` and the order of `SORT` in scripts, names of functions in any case, and further errors of Redis."),
    TRACKED_WRITES(5, "Clients with caches keep what their transactions and scripts have read."),
    NODES(5, "Nodes, which the coordinator places by itself, and which can change their address."),
    ONE_KEYSPACE(5, "A shared database, and atomic commands across shards."),
    CHANGE_FEED(5, "The change feed, and mirrors."),
    ARCHIVES(5, "Archives, from which any moment can be restored."),

    TRIES(6, "A try for a lock leaves no claim."),
    WRITE_STOP(6, "Writes can be stopped by an entry in each log."),
    SCRIPT_SEARCH(6, "`EVALSHA` at the plain port finds the scripts of all shards, and a merge keeps them."),
    SHARED_NUMBER(6, "The number of the shared database counts in scripts, and in the events of other servers."),
    PERIOD_MARKS(6, "A period of a job can be given back, or repeated until it is done."),
    SETTING_SOURCES(6, "The cluster stores the settings in the files of nodes, and the source of each value."),
    DISABLED_COMMANDS(6, "A disabled command is unknown in scripts, and no longer only forbidden."),
    SCRIPT_SAVES(6, "Scripts know the names of the commands SAVE, SHUTDOWN and RKV.CUT."),
    SCRIPT_MARKS(6, "Scripts know the name of the command RKV.MARK."),
    FEED_HISTORY(6, "Shards prove that their history contains a cursor of the feed, also after its record is gone."),
    LOAD_GLOBALS(6, "`FUNCTION LOAD` refuses a library that uses more outside its functions than Redis offers there."),
    FEED_BUDGET(6, "The default memory of the feed goes to the shards that are in use."),
    STATE_VERSIONS(6, "Servers read only those parts of the coordinator's state that have changed."),
    TRIED_WRITES(6, "A write that changes nothing is served as a read."),
    REPLY_LIMITS(6, "A pipeline ends by the size of the parts that its reads return, not by that of the whole values."),
    KEPT_RESULTS(
            6,
            "Large results count against `maxWriteBytes`, and let later writes wait. Errors of streams quote at most 64 KiB of an argument. Sessions keep each result for 60 s at least. Long scripts are compiled as long writes. Sessions keep all digits of `INCREX`."),
    FIELD_COUNT_ERRORS(6, "`HGETEX` and `HSETEX` without fields have the errors of Redis."),
    ORDERED_LIMITS(6, "All servers keep the same one of two simultaneous changes of a limit such as `maxmemory`."),
    COMMIT_PEAKS(6, "Other writes leave the memory that a transaction across shards needs during its commit."),
    CONFIRMED_RETIREMENTS(6, "The leaders of shards confirm a retirement that has interrupted a move."),
    PADDED_ARRAYS(6, "Large values count against `maxWriteBytes` with the heap that they leave unused.");

    /** The level of the last row. */
    static final int NEWEST_LEVEL = 6;

    // For fields that were released as constant expressions.
    static final int LEVEL_OF_0_1 = 1;
    static final int LEVEL_OF_0_2 = 3;
    static final int LEVEL_OF_0_3 = 4;

    private final int level;
    private final String summary;

    Feature(int level, String summary) {
        this.level = level;
        this.summary = summary;
    }

    /** Returns the first level with this feature. */
    public int level() {
        return level;
    }

    /** Returns whether a cluster or a log entry with this level has the feature. */
    public boolean isIn(int givenLevel) {
        return givenLevel >= level;
    }

    /** Returns the end of an error text about something that needs this feature, in a cluster that lacks it. */
    public String missingAt(int clusterLevel) {
        return "needs feature level " + level + ", and the cluster has level " + clusterLevel
                + "; upgrade all servers, then run: raftkv ctl upgrade finish";
    }

    /** Returns one sentence for the manual. */
    String summary() {
        return summary;
    }
}
