package io.raftkv.rdb;

/** The numbers that begin the values and the other records of an RDB file. */
public final class RdbCode {
    public static final int STRING = 0;
    public static final int LIST = 1;
    public static final int SET = 2;
    /** A sorted set whose scores are texts, as before Redis 4.0. */
    static final int ZSET_WITH_TEXTS = 3;

    public static final int HASH = 4;
    public static final int ZSET = 5;
    static final int MODULE_OLD = 6;
    static final int MODULE = 7;
    static final int HASH_ZIPMAP = 9;
    static final int LIST_ZIPLIST = 10;
    static final int SET_INTSET = 11;
    static final int ZSET_ZIPLIST = 12;
    static final int HASH_ZIPLIST = 13;
    static final int LIST_QUICKLIST = 14;
    /** A stream before Redis 7. Its head is shorter. */
    public static final int STREAM_OLD = 15;

    static final int HASH_LISTPACK = 16;
    static final int ZSET_LISTPACK = 17;
    static final int LIST_QUICKLIST_2 = 18;
    public static final int STREAM = 19;
    /** Since Redis 7.2. */
    static final int SET_LISTPACK = 20;
    /** Since Redis 7.2. Its consumers have one more time. */
    public static final int STREAM_NEW = 21;
    /** A hash whose fields have deadlines. Valkey uses this number since 9.0, and Redis did in previews of 7.4. */
    static final int HASH_OF_VALKEY = 22;
    /** Since Redis 7.4: the earliest deadline, then each field behind its distance from it. */
    public static final int HASH_WITH_DEADLINES = 24;
    /** Since Redis 7.4: the earliest deadline, then a listpack of names, values and deadlines. */
    static final int HASH_LISTPACK_WITH_DEADLINES = 25;
    /** Since Redis 8.6. The ids that producers have given to entries follow the groups. */
    static final int STREAM_WITH_PRODUCERS = 26;
    /** Since Redis 8.8. Each group ends with the pending entries that no consumer owns. */
    public static final int STREAM_WITH_RELEASED = 27;
    /** Since Redis 8.8. */
    static final int ARRAY = 28;

    /** Three numbers about a hash slot, since Redis 7.4. */
    static final int SLOT = 0xf4;

    public static final int LIBRARY = 0xf5;
    static final int MODULE_DATA = 0xf7;
    static final int IDLE_TIME = 0xf8;
    static final int FREQUENCY = 0xf9;
    public static final int SETTING = 0xfa;
    public static final int SIZES = 0xfb;
    public static final int DEADLINE = 0xfc;
    static final int DEADLINE_SECONDS = 0xfd;
    public static final int DATABASE = 0xfe;
    static final int END = 0xff;

    private RdbCode() {}

    public static boolean isStream(int code) {
        return code == STREAM_OLD
                || code == STREAM
                || code == STREAM_NEW
                || code == STREAM_WITH_PRODUCERS
                || code == STREAM_WITH_RELEASED;
    }
}
