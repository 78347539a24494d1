package io.raftkv.config;

import java.util.Locale;
import java.util.stream.Stream;

/** Which keys a full server removes to make room for others, as {@code maxmemory-policy} says in Redis. */
public enum EvictionPolicy {
    /** None. Writes that need memory are refused. */
    NOEVICTION,
    /** The least recently used ones. */
    ALLKEYS_LRU,
    /** The least frequently used ones. */
    ALLKEYS_LFU,
    /** The least recently modified ones. */
    ALLKEYS_LRM,
    ALLKEYS_RANDOM,
    VOLATILE_LRU,
    VOLATILE_LFU,
    VOLATILE_LRM,
    VOLATILE_RANDOM,
    /** Those that expire next. */
    VOLATILE_TTL;

    static final String IN_ORDER_OF_REDIS = "volatile-lru, volatile-lfu, volatile-random, volatile-ttl, volatile-lrm,"
            + " allkeys-lru, allkeys-lfu, allkeys-random, allkeys-lrm, noeviction";

    /**
     * Reads a name, in any letter case.
     *
     * @throws IllegalArgumentException if there is no such policy; the message is that of Redis
     */
    public static EvictionPolicy parse(String text) {
        return Stream.of(values())
                .filter(policy -> policy.toString().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException("argument(s) must be one of the following: " + IN_ORDER_OF_REDIS));
    }

    /** Returns whether only keys with a deadline are removed. */
    public boolean isVolatile() {
        return compareTo(VOLATILE_LRU) >= 0;
    }

    public boolean isByFrequency() {
        return this == ALLKEYS_LFU || this == VOLATILE_LFU;
    }

    /** Returns the name in Redis. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
