package io.raftkv.rdb;

/** The versions of files and payloads. Redis and Valkey have numbered them apart since version 12. */
final class RdbVersion {
    /** Redis 7.0. All later servers read it. */
    static final int COMMON = 10;
    /** Redis 8.8. */
    static final int NEWEST_OF_REDIS = 14;
    /** Valkey 9.0 and 9.1. */
    static final int OF_VALKEY = 80;

    private RdbVersion() {}

    static boolean isKnown(long version) {
        return version <= NEWEST_OF_REDIS || version == OF_VALKEY;
    }

    /** Returns whether a payload of this version can have a value of this type, and whether it can be decoded. */
    static boolean hasType(int version, int code) {
        if (code == RdbCode.HASH_OF_VALKEY) {
            return version == OF_VALKEY;
        }
        return code <= RdbCode.HASH && code >= RdbCode.STRING
                || code == RdbCode.ZSET
                || code >= RdbCode.HASH_ZIPMAP && code <= RdbCode.STREAM_NEW
                || code >= RdbCode.HASH_WITH_DEADLINES && code < RdbCode.ARRAY && version != OF_VALKEY;
    }

    /** Returns the version for a payload that begins with this code: the lowest one, so that most servers accept it. */
    static int of(int code) {
        return switch (code) {
            case RdbCode.HASH_OF_VALKEY -> OF_VALKEY;
            case RdbCode.HASH_WITH_DEADLINES, RdbCode.HASH_LISTPACK_WITH_DEADLINES -> 12;
            case RdbCode.STREAM_WITH_PRODUCERS -> 13;
            case RdbCode.STREAM_WITH_RELEASED -> 14;
            default -> COMMON;
        };
    }
}
