package io.raftkv.protocol;

import io.raftkv.config.DatabaseSet;
import io.raftkv.config.Internal;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;

/**
 * What the change feed records, and how much of it each shard keeps.
 *
 * <p>Threads: immutable, if nobody writes to the prefixes.
 *
 * @param id differs for each start of a feed, and so for each selection of keys. Cursors contain it
 * @param prefixes empty for all keys; otherwise sorted
 * @param maxBytes of the records of one shard
 * @param evenBytes 0 if each shard may keep {@code maxBytes}. Otherwise each begins with this limit, and may then get those of others
 */
@Internal
public record FeedSettings(
        long id, DatabaseSet databases, List<byte[]> prefixes, long maxBytes, long maxAgeMs, long evenBytes) {

    /** A feed of this size has room for the longest key. */
    public static final long MIN_BYTES = 256 << 10;

    public static final long MAX_BYTES = 1L << 40;
    public static final long MIN_AGE_MS = 1_000;
    public static final long MAX_AGE_MS = 36_500L * 24 * 60 * 60 * 1_000;

    /** Each write is compared with all of them. */
    public static final int MAX_PREFIXES = 100;

    private static final int MAX_PREFIX_BYTES = 1_024;

    /** @throws IllegalArgumentException if a value is not allowed */
    public FeedSettings {
        TreeSet<byte[]> sorted = new TreeSet<>(Arrays::compareUnsigned);
        sorted.addAll(prefixes);
        prefixes = sorted.contains(new byte[0]) ? List.of() : List.copyOf(sorted);
        if (id <= 0 || databases.isEmpty()) {
            throw new IllegalArgumentException("a feed needs an id and a database");
        } else if (prefixes.size() > MAX_PREFIXES || prefixes.stream().anyMatch(p -> p.length > MAX_PREFIX_BYTES)) {
            throw new IllegalArgumentException(
                    "a feed has at most " + MAX_PREFIXES + " prefixes of " + MAX_PREFIX_BYTES + " bytes");
        } else if (maxBytes < MIN_BYTES || maxBytes > MAX_BYTES) {
            throw new IllegalArgumentException("the size of a feed is from 256kb to 1024gb, not " + maxBytes);
        } else if (maxAgeMs < MIN_AGE_MS || maxAgeMs > MAX_AGE_MS) {
            throw new IllegalArgumentException("the age of a feed is from 1 s to 100 years, not " + maxAgeMs + " ms");
        } else if (evenBytes != 0 && (evenBytes < MIN_BYTES || evenBytes > maxBytes)) {
            throw new IllegalArgumentException("the even share of a feed is from 256kb to its size, not " + evenBytes);
        }
    }

    /** Creates the settings for a fixed size. */
    public FeedSettings(long id, DatabaseSet databases, List<byte[]> prefixes, long maxBytes, long maxAgeMs) {
        this(id, databases, prefixes, maxBytes, maxAgeMs, 0);
    }

    /** Returns whether the shards of a server share their memory for records. */
    public boolean isElastic() {
        return evenBytes != 0;
    }

    /** Returns whether the feed has the changes of a key. */
    public boolean selects(int database, byte[] key) {
        if (!databases.contains(database)) {
            return false;
        }
        for (int i = 0; i < prefixes.size(); i++) { // For each write, so without an iterator.
            byte[] prefix = prefixes.get(i);
            if (key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length)) {
                return true;
            }
        }
        return prefixes.isEmpty();
    }

    /** Returns whether another feed has the changes of the same keys. */
    public boolean selectsAs(FeedSettings other) {
        return databases.equals(other.databases) && Arrays.deepEquals(prefixes.toArray(), other.prefixes.toArray());
    }

    public RespValue toReply() {
        return new Fields()
                .add("id", id)
                .add("databases", databases.toString())
                .add("prefixes", prefixes, RespValue::bulk)
                .add("maxbytes", maxBytes)
                .add("maxage", maxAgeMs)
                .add("evenbytes", evenBytes)
                .toReply();
    }

    public static FeedSettings of(RespValue reply) {
        Fields fields = Fields.of(reply);
        return new FeedSettings(
                fields.number("id"),
                DatabaseSet.parse(fields.get("databases").asText()),
                fields.list("prefixes", prefix -> ((RespValue.Bulk) prefix).bytes()),
                fields.number("maxbytes"),
                fields.number("maxage"),
                fields.number("evenbytes"));
    }
}
