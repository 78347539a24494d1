package io.raftkv.coordinator.state;

/**
 * The limits of the replicated state. All nodes must have the same limits, so a changed limit needs a new version of the commands.
 *
 * <p>Threads: any; no state.
 */
public final class Limits {
    public static final int MAX_SLOT_INDEX = 65_535;
    public static final int MAX_SLOT_BYTES = 64 * 1024;
    /** Total size of all slots of all services. Several copies of the state must fit into a heap of 512 MiB. */
    public static final long MAX_TEXT_BYTES = 64L * 1024 * 1024;

    /** Each service has a history of up to {@link #MAX_HISTORY_BYTES}. */
    public static final int MAX_SERVICES = 128;

    /** Of the name of an election or lock, and of the label of a claim. */
    public static final int MAX_ROLE_BYTES = 256;
    /** Total size of the claims to elections and locks: 100,000 with short names and labels. */
    public static final long MAX_CLAIM_BYTES = 16L * 1024 * 1024;

    /** The periods that last, in all services. */
    public static final int MAX_PERIODS = 100_000;
    /** A hundred years. */
    public static final long MAX_PERIOD_MS = 36_525L * 24 * 60 * 60 * 1000;

    public static final int MAX_MEMBER_DATA_BYTES = 4 * 1024;

    public static final int MAX_SESSIONS = 10_000;
    public static final int MAX_NAME_BYTES = 64;
    public static final int MAX_ADDRESS_BYTES = 256;
    public static final int MIN_SESSION_TIMEOUT_MS = 200;
    public static final int MAX_SESSION_TIMEOUT_MS = 600_000;
    /** Highest step from one epoch to the next. A claim near the end of the range would make later elections impossible. */
    public static final int MAX_EPOCH_RISE = 1 << 20;
    /** How many numbers are skipped after a majority was lost for good. The lost nodes may have issued that many. */
    static final int RECOVERY_GAP = 1 << 20;

    /** Events that a service keeps for clients that reconnect. */
    public static final int MAX_HISTORY_EVENTS = 4_096;

    public static final long MAX_HISTORY_BYTES = 512L * 1024;

    public static final int MAX_SHARDS = 16_384;
    public static final int MAX_GROUPS = 4_096;
    public static final int MAX_GROUP_SERVERS = 15;
    public static final int MAX_MAP_VERSIONS = 1_024;
    /**
     * Total number of shards and addresses in all stored versions, which need some 100 MB after a restart. The newest version is always
     * kept.
     */
    public static final int MAX_MAP_ITEMS = 1_000_000;

    public static final int MAX_SERVERS = 10_000;

    public static final int MAX_USERS = 10_000;

    /** The characters of all names and values of the settings of KV servers. */
    public static final int MAX_SETTING_CHARS = 64 << 10;

    public static final int MAX_USER_NAME_BYTES = 256;
    /** Total size of the lines of all users. Each server reads all of them after each change. */
    public static final int MAX_USER_BYTES = 4 << 20;

    private Limits() {}
}
