package io.raftkv.protocol;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One record of the change feed: the state of a key after a command, or an event for a whole database.
 *
 * <p>Threads: immutable, if nobody writes to the key or to the slots.
 *
 * @param event the name of the command in lower case, {@code expired}, {@code hexpired}, {@code evicted}, {@link #FLUSH} or {@link #SWAP}
 * @param database the number at the plain port, or {@link #CLUSTER}
 * @param key null for {@link #FLUSH} and {@link #SWAP}
 * @param type as TYPE returns it; {@link #NONE} if the key is gone
 * @param value a string, the map of a hash, or the elements of another type; after the option DUMP, a payload for RESTORE. The null value if
 *     the reader must fetch the value
 * @param deadlineMs when the key expires, in ms since 1970; or -1
 * @param timeMs the cluster time of the change, in ms since 1970
 * @param index of the entry in the log of {@code shard}
 * @param isLast whether the reader gets no further change of the same command, transaction or script from this shard
 * @param slots the hash slots whose keys a {@link #FLUSH} has deleted; otherwise empty
 * @param otherDatabase the second database of a {@link #SWAP}; otherwise equal to {@code database}
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Change(
        String event,
        int database,
        byte @Nullable [] key,
        String type,
        RespValue value,
        long deadlineMs,
        long timeMs,
        int shard,
        long index,
        boolean isLast,
        BitSet slots,
        int otherDatabase) {

    /** In place of a number, for the keys of cluster clients. A shared database has these keys. */
    public static final int CLUSTER = DatabasePolicies.CLUSTER;

    /** The event after which a database has no keys in some hash slots. */
    public static final String FLUSH = "flush";
    /** The event after which two databases have each other's keys. */
    public static final String SWAP = "swapdb";
    /** The type of a key that is gone. */
    public static final String NONE = "none";

    private static final RespValue EVENT = RespValue.bulk("event");
    private static final RespValue DATABASE = RespValue.bulk("database");
    private static final RespValue KEY = RespValue.bulk("key");
    private static final RespValue TYPE = RespValue.bulk("type");
    private static final RespValue VALUE = RespValue.bulk("value");
    private static final RespValue DEADLINE = RespValue.bulk("deadline");
    private static final RespValue TIME = RespValue.bulk("time");
    private static final RespValue SHARD = RespValue.bulk("shard");
    private static final RespValue INDEX = RespValue.bulk("index");
    private static final RespValue LAST = RespValue.bulk("last");

    /** Returns the key as UTF-8 text, or null for an event of a database. */
    public @Nullable String keyText() {
        return key == null ? null : new String(key, StandardCharsets.UTF_8);
    }

    /** Returns whether the key is gone. */
    public boolean isDeletion() {
        return key != null && type.equals(NONE);
    }

    /** Returns whether the key exists, and the record lacks its value. */
    public boolean lacksValue() {
        return !type.equals(NONE) && value.isNull();
    }

    /** Returns the form of the reply, a map. */
    public RespValue toReply() {
        if (key == null) {
            return new Fields()
                    .add("event", event)
                    .add("database", database)
                    .add("slots", SlotSets.text(slots))
                    .add("other", otherDatabase)
                    .add("time", timeMs)
                    .add("shard", shard)
                    .add("index", index)
                    .add("last", isLast ? 1 : 0)
                    .toReply();
        }
        // For each write and reader, so without a table of names.
        return RespValue.map(
                EVENT, RespValue.bulk(event),
                DATABASE, RespValue.integer(database),
                KEY, RespValue.bulk(key),
                TYPE, RespValue.bulk(type),
                VALUE, value,
                DEADLINE, RespValue.integer(deadlineMs),
                TIME, RespValue.integer(timeMs),
                SHARD, RespValue.integer(shard),
                INDEX, RespValue.integer(index),
                LAST, RespValue.integer(isLast ? 1 : 0));
    }

    /** Reads the form of {@link #toReply}. */
    public static Change of(RespValue reply) {
        Fields fields = Fields.of(reply);
        byte[] key = fields.get("key") instanceof RespValue.Bulk bulk ? bulk.bytes() : null;
        return new Change(
                fields.get("event").asText(),
                (int) fields.number("database"),
                key,
                Objects.requireNonNullElse(fields.text("type"), NONE),
                fields.get("value"),
                key == null ? -1 : fields.number("deadline"),
                fields.number("time"),
                (int) fields.number("shard"),
                fields.number("index"),
                fields.number("last") == 1,
                key == null ? SlotSets.parse(fields.get("slots").asText()) : new BitSet(0),
                (int) fields.number(key == null ? "other" : "database"));
    }

    @Override
    public String toString() {
        return event + (key == null ? "" : " " + keyText()) + " in database " + database;
    }
}
