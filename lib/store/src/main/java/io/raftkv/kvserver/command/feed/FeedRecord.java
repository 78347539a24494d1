package io.raftkv.kvserver.command.feed;

import io.raftkv.kvserver.command.dump.ValueDumper;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A record of the feed, as the engine stores it.
 *
 * <pre>
 * record  = u8 kind + 128 × begins a write | i64 time | i64 index | u8 database of the engine | content
 * KEY     = u8 length | event | u32 length | key | u8 type + 1, or 0 + 64 × has deadline + 128 × has value | [i64 deadline] | [value]
 * FLUSH   = the hash slots, as a little-endian bitmap
 * SWAP    = u8 other database
 * ARRIVAL = u16 source shard | i64 number of a record there
 * value   = the bytes of a string, or the payload of DUMP for another type
 * </pre>
 *
 * <p>Threads: immutable.
 */
public final class FeedRecord {

    /** A record has a value of up to this size, as {@link View#bytes} counts it. */
    static final int MAX_VALUE_BYTES = 4 << 10;

    /** What {@link View#bytes} counts for a key besides its bytes and its value. */
    private static final int KEY_BYTES = 32;

    private static final int BEGINS = 0x80;
    private static final int HAS_DEADLINE = 0x40;
    private static final int HAS_VALUE = 0x80;

    private static final int TIME_AT = 1;
    private static final int INDEX_AT = TIME_AT + Long.BYTES;
    private static final int DATABASE_AT = INDEX_AT + Long.BYTES;
    private static final int CONTENT_AT = DATABASE_AT + 1;

    private static final Kind[] KINDS = Kind.values();
    private static final Type[] TYPES = Type.values();

    /** The order is part of the format. */
    enum Kind {
        KEY,
        FLUSH,
        SWAP,
        /** Slots have arrived from another shard. The earlier changes of their keys are in the feed of that shard. */
        ARRIVAL
    }

    /** What all records have. {@code begins} is true for the first record of a command, transaction or script. */
    public record Head(boolean begins, long timeMs, long index, int database) {

        private ByteBuffer start(Kind kind, int contentBytes) {
            return ByteBuffer.allocate(CONTENT_AT + contentBytes)
                    .put((byte) (kind.ordinal() | (begins ? BEGINS : 0)))
                    .putLong(timeMs)
                    .putLong(index)
                    .put((byte) database);
        }
    }

    /** A reader needs the records of a shard up to this number, before it continues in another one. */
    public record Source(int shard, long number) {}

    private final byte[] bytes;
    private final ByteBuffer fields;

    FeedRecord(byte[] bytes) {
        this.bytes = bytes;
        this.fields = ByteBuffer.wrap(bytes);
    }

    /** Encodes the present state of a key. */
    @SuppressWarnings("ByteBufferBackingArray") // The buffer was allocated with the length of the record.
    public static byte[] ofKey(Head head, String event, Key key, View data) {
        Type type = data.type(key);
        long deadlineMs = type == null ? View.NO_DEADLINE : data.deadlineMs(key);
        boolean hasDeadline = deadlineMs != View.NO_DEADLINE;
        byte[] value = type == null ? null : smallValue(key, type, data);
        byte[] name = key.bytes();
        int length = 1 + event.length() + Integer.BYTES + name.length + 1;
        ByteBuffer out =
                head.start(Kind.KEY, length + (hasDeadline ? Long.BYTES : 0) + (value == null ? 0 : value.length));
        out.put((byte) event.length()).put(event.getBytes(StandardCharsets.ISO_8859_1));
        out.putInt(name.length).put(name);
        int flags = (hasDeadline ? HAS_DEADLINE : 0) | (value == null ? 0 : HAS_VALUE);
        out.put((byte) (flags | (type == null ? 0 : type.ordinal() + 1)));
        if (hasDeadline) {
            out.putLong(deadlineMs);
        }
        return value == null ? out.array() : out.put(value).array();
    }

    private static byte @Nullable [] smallValue(Key key, Type type, View data) {
        if (data.bytes(key) - KEY_BYTES - key.bytes().length > MAX_VALUE_BYTES) {
            return null;
        }
        return type == Type.STRING ? data.get(key) : ValueDumper.dump(data, key, type, false);
    }

    public static byte[] ofFlush(Head head, BitSet slots) {
        byte[] bitmap = slots.toByteArray();
        return head.start(Kind.FLUSH, bitmap.length).put(bitmap).array();
    }

    public static byte[] ofSwap(Head head, int other) {
        return head.start(Kind.SWAP, 1).put((byte) other).array();
    }

    public static byte[] ofArrival(Head head, Source source) {
        return head.start(Kind.ARRIVAL, Short.BYTES + Long.BYTES)
                .putShort((short) source.shard())
                .putLong(source.number())
                .array();
    }

    /** Returns the time of the encoded record that begins at a place. */
    static long timeMs(byte[] records, int at) {
        return ByteBuffer.wrap(records).getLong(at + TIME_AT);
    }

    int length() {
        return bytes.length;
    }

    Kind kind() {
        return KINDS[bytes[0] & (BEGINS - 1)];
    }

    boolean begins() {
        return (bytes[0] & BEGINS) != 0;
    }

    long timeMs() {
        return fields.getLong(TIME_AT);
    }

    long index() {
        return fields.getLong(INDEX_AT);
    }

    int database() {
        return bytes[DATABASE_AT];
    }

    int otherDatabase() {
        return bytes[CONTENT_AT];
    }

    BitSet slots() {
        return BitSet.valueOf(Arrays.copyOfRange(bytes, CONTENT_AT, bytes.length));
    }

    Source source() {
        return new Source(fields.getShort(CONTENT_AT), fields.getLong(CONTENT_AT + Short.BYTES));
    }

    String event() {
        return new String(bytes, CONTENT_AT + 1, bytes[CONTENT_AT], StandardCharsets.ISO_8859_1);
    }

    private int keyAt() {
        return CONTENT_AT + 1 + bytes[CONTENT_AT] + Integer.BYTES;
    }

    private int typeAt() {
        return keyAt() + fields.getInt(keyAt() - Integer.BYTES);
    }

    byte[] key() {
        return Arrays.copyOfRange(bytes, keyAt(), typeAt());
    }

    /** Returns null if the key is gone. */
    @Nullable
    Type type() {
        int number = bytes[typeAt()] & (HAS_DEADLINE - 1);
        return number == 0 ? null : TYPES[number - 1];
    }

    private boolean has(int flag) {
        return (bytes[typeAt()] & flag) != 0;
    }

    /** Returns -1 for none. */
    long deadlineMs() {
        return has(HAS_DEADLINE) ? fields.getLong(typeAt() + 1) : -1;
    }

    /** Returns null if the key is gone, or if its value is large. */
    byte @Nullable [] value() {
        int at = typeAt() + 1 + (has(HAS_DEADLINE) ? Long.BYTES : 0);
        return has(HAS_VALUE) ? Arrays.copyOfRange(bytes, at, bytes.length) : null;
    }
}
