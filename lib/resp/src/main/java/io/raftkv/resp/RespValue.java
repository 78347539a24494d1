package io.raftkv.resp;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A value of the protocol. For a RESP2 peer, types that exist only in RESP3 are encoded as Redis does it: a map as a
 * flat array, a set as an array, a boolean as 0 or 1, and a double, a verbatim text or a big number as a bulk string.
 *
 * <p>Threads: immutable, if nobody changes the array of a {@link Bulk}.
 */
public sealed interface RespValue {
    /** A short text without line breaks, such as {@code OK}. The encoder replaces line breaks by blanks. */
    record Simple(String text) implements RespValue {}

    /** An error reply. The first word of the message is its code, such as {@code ERR} or {@code MOVED}. */
    @SuppressWarnings("JavaLangClash") // The protocol's own word; always used as RespValue.Error.
    record Error(String message) implements RespValue {
        /** Returns the first word of the message. */
        public String code() {
            int blank = message.indexOf(' ');
            return blank < 0 ? message : message.substring(0, blank);
        }
    }

    record Int(long value) implements RespValue {}

    /** A bulk string. Takes ownership of the array. Equality is by content. */
    @SuppressWarnings("ArrayRecordComponent") // Values on the hot path are not copied; equals is written out below.
    record Bulk(byte[] bytes) implements RespValue {
        @Override
        public boolean equals(Object other) {
            return other instanceof Bulk that && Arrays.equals(bytes, that.bytes);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }

        @Override
        public String toString() {
            return bytes.length <= 256 ? "Bulk[" + asText() + "]" : "Bulk[" + bytes.length + " bytes]";
        }
    }

    /** Null. The null bulk and the null array of RESP2 are both decoded to this. */
    record Null() implements RespValue {}

    /**
     * The null in place of an array, such as the reply to an aborted transaction. RESP3 has only one null, and both are decoded to {@link
     * Null}.
     */
    record NullArray() implements RespValue {}

    record Array(List<RespValue> items) implements RespValue {
        public Array {
            items = PackedItems.copyOf(items);
        }
    }

    /** A map as a flat list (key, value, key, value) in the sender's order. */
    record MapValue(List<RespValue> keysAndValues) implements RespValue {
        public MapValue {
            keysAndValues = PackedItems.copyOf(keysAndValues);
            if (keysAndValues.size() % 2 != 0) {
                throw new IllegalArgumentException("a map needs pairs, not " + keysAndValues.size() + " values");
            }
        }
    }

    /** Pairs as a flat list. RESP3 peers receive an array of pairs, RESP2 peers the flat array. */
    record Pairs(List<RespValue> flat) implements RespValue {
        public Pairs {
            flat = PackedItems.copyOf(flat);
            if (flat.size() % 2 != 0) {
                throw new IllegalArgumentException("pairs need an even number of values, not " + flat.size());
            }
        }
    }

    /** A map as a flat list. RESP2 peers receive an array of pairs, not the flat array. */
    record PairedMap(List<RespValue> keysAndValues) implements RespValue {
        public PairedMap {
            keysAndValues = PackedItems.copyOf(keysAndValues);
            if (keysAndValues.size() % 2 != 0) {
                throw new IllegalArgumentException("a map needs pairs, not " + keysAndValues.size() + " values");
            }
        }
    }

    /** A push message of RESP3, sent independently of the order of replies. The first item names its kind. */
    record Push(List<RespValue> items) implements RespValue {
        public Push {
            items = PackedItems.copyOf(items);
        }
    }

    record DoubleValue(double value) implements RespValue {}

    /**
     * A number whose text has more digits than that of a {@link DoubleValue}, such as a coordinate. RESP3 peers receive a double, and RESP2
     * peers a bulk string. It is decoded to one of these.
     */
    record DecimalText(String text) implements RespValue {
        /** No {@link DoubleValue} ends so. */
        private static final String MARK = "e0";

        /** Returns a number that {@link #ofBytes} never takes for a {@link DoubleValue}, which may be sent with other digits. */
        public static DecimalText marked(String digits) {
            return new DecimalText(digits + MARK);
        }

        @Override
        public String asText() {
            return text.endsWith(MARK) ? text.substring(0, text.length() - MARK.length()) : text;
        }
    }

    record Bool(boolean value) implements RespValue {}

    /** A text and its format, which has three characters, such as {@code txt} or {@code mkd}. */
    record Verbatim(String format, String text) implements RespValue {
        public Verbatim {
            if (format.length() != 3) {
                throw new IllegalArgumentException("a verbatim format has 3 characters, not '" + format + "'");
            }
        }
    }

    /** A set, in the sender's order. */
    record SetValue(List<RespValue> items) implements RespValue {
        public SetValue {
            items = PackedItems.copyOf(items);
        }
    }

    record BigNumber(BigInteger value) implements RespValue {}

    /** Returns {@code +OK}. */
    static RespValue ok() {
        return RespConstants.OK;
    }

    static RespValue simple(String text) {
        return new Simple(text);
    }

    /** Returns an {@link Error}. {@code message} begins with the code. */
    static RespValue error(String message) {
        return new Error(message);
    }

    static RespValue integer(long value) {
        return new Int(value);
    }

    /** Returns a {@link Bulk} that owns {@code bytes}. */
    static RespValue bulk(byte[] bytes) {
        return new Bulk(bytes);
    }

    /** Returns a {@link Bulk} with the text in UTF-8. */
    static RespValue bulk(String text) {
        return new Bulk(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a {@link Bulk}, or the {@link Null} if {@code text} is null. */
    static RespValue nullableBulk(@Nullable String text) {
        return text == null ? nil() : bulk(text);
    }

    static RespValue nil() {
        return RespConstants.NIL;
    }

    static RespValue nullArray() {
        return RespConstants.NULL_ARRAY;
    }

    static RespValue array(RespValue... items) {
        return new Array(List.of(items));
    }

    static RespValue array(List<RespValue> items) {
        return new Array(items);
    }

    /** Returns a map of alternating keys and values. */
    static RespValue map(RespValue... keysAndValues) {
        return new MapValue(List.of(keysAndValues));
    }

    /** Returns a {@link Push} whose first item is {@code kind}. */
    static Push push(String kind, RespValue... rest) {
        RespValue[] items = new RespValue[rest.length + 1];
        items[0] = bulk(kind);
        System.arraycopy(rest, 0, items, 1, rest.length);
        return new Push(List.of(items));
    }

    static Push push(List<RespValue> items) {
        return new Push(items);
    }

    /**
     * Returns the text of a Simple, a Bulk (decoded as UTF-8) or a Verbatim, or a number as text.
     *
     * @throws RespTypeException if this is anything else; its message is the text of an error reply
     */
    default String asText() {
        if (this instanceof Bulk v) {
            return new String(v.bytes(), StandardCharsets.UTF_8);
        } else if (this instanceof Simple v) {
            return v.text();
        } else if (this instanceof Int v) {
            return Long.toString(v.value());
        } else if (this instanceof Verbatim v) {
            return v.text();
        } else if (this instanceof DoubleValue v) {
            return NumberText.shortest(v.value());
        } else if (this instanceof BigNumber v) {
            return v.value().toString();
        }
        throw new RespTypeException("a text", this);
    }

    /**
     * Returns {@link #asText}, or null if this is the {@link Null}.
     *
     * @throws RespTypeException if this is neither a text nor null
     */
    default @Nullable String asNullableText() {
        return isNull() ? null : asText();
    }

    /**
     * Returns the value of an Int, a Bool (1 or 0), or a text that is a decimal integer.
     *
     * @throws RespTypeException if this is anything else
     */
    default long asLong() {
        if (this instanceof Int v) {
            return v.value();
        } else if (this instanceof Bool v) {
            return v.value() ? 1 : 0;
        } else if (this instanceof Bulk || this instanceof Simple) {
            try {
                return Long.parseLong(asText());
            } catch (NumberFormatException e) {
                throw new RespTypeException("an integer", this);
            }
        }
        throw new RespTypeException("an integer", this);
    }

    /**
     * Returns {@link #asLong} as an {@code int}.
     *
     * @throws RespTypeException if this is not an integer, or out of the range of {@code int}
     */
    default int asInt() {
        long value = asLong();
        if (value != (int) value) {
            throw new RespTypeException("a 32-bit integer", this);
        }
        return (int) value;
    }

    /**
     * Returns the items of an Array, Push or SetValue, or the alternating keys and values of a map.
     *
     * @throws RespTypeException if this is anything else
     */
    default List<RespValue> asList() {
        if (this instanceof Array v) {
            return v.items();
        } else if (this instanceof Push v) {
            return v.items();
        } else if (this instanceof SetValue v) {
            return v.items();
        } else if (this instanceof MapValue v) {
            return v.keysAndValues();
        }
        throw new RespTypeException("a list", this);
    }

    /**
     * Returns the items of a list, each converted by {@code reader}.
     *
     * @throws RespTypeException if this is not a list
     */
    default <T extends @Nullable Object> List<T> asList(Function<? super RespValue, ? extends T> reader) {
        List<T> items = new ArrayList<>();
        asList().forEach(item -> items.add(reader.apply(item)));
        return Collections.unmodifiableList(items);
    }

    /**
     * Returns the columns of a row. A newer sender may append columns, so more than {@code columns} are allowed.
     *
     * @throws RespTypeException if this is not a list, or has fewer items than {@code columns}
     */
    default List<RespValue> asRow(int columns) {
        List<RespValue> items = asList();
        if (items.size() < columns) {
            throw new RespTypeException("a list of " + columns + " values", this);
        }
        return items;
    }

    /**
     * Returns the entries of a map, or of the flat array that a RESP2 peer sends instead. Keys are converted to text.
     * The order is kept. Of equal keys the last one counts.
     *
     * @throws RespTypeException if this is not a list of pairs
     */
    default Map<String, RespValue> asMap() {
        List<RespValue> flat = asList();
        if (flat.size() % 2 != 0) {
            throw new RespTypeException("a map", this);
        }
        Map<String, RespValue> map = new LinkedHashMap<>();
        for (int i = 0; i < flat.size(); i += 2) {
            map.put(flat.get(i).asText(), flat.get(i + 1));
        }
        return map;
    }

    default boolean isNull() {
        return this instanceof Null || this instanceof NullArray;
    }

    default boolean isError() {
        return this instanceof Error;
    }

    /**
     * Returns the message of an {@link Error}.
     *
     * @throws RespTypeException if this is anything else
     */
    default String errorMessage() {
        if (this instanceof Error v) {
            return v.message();
        }
        throw new RespTypeException("an error", this);
    }

    /** Returns the approximate bytes that this value takes in the heap. */
    default long heapBytes() {
        if (this instanceof Bulk v) {
            return RespConstants.OBJECT_BYTES + (long) v.bytes().length;
        } else if (this instanceof Verbatim v) {
            return RespConstants.OBJECT_BYTES + 2L * v.text().length();
        } else if (this instanceof Simple v) {
            return RespConstants.OBJECT_BYTES + 2L * v.text().length();
        } else if (this instanceof Error v) {
            return RespConstants.OBJECT_BYTES + 2L * v.message().length();
        }
        List<RespValue> items = this instanceof Push push ? push.items() : PackedItems.itemsOf(this);
        if (items instanceof PackedItems packed) {
            return packed.heapBytes();
        }
        long sum = RespConstants.OBJECT_BYTES + PackingList.packedBytes(items, RespConstants.OBJECT_BYTES);
        for (int i = PackingList.packedCount(items); i < items.size(); i++) {
            sum += items.get(i).heapBytes();
        }
        return sum;
    }

    /** Encodes this value for a file or for another server: in RESP3, with other bytes for the types that only RESP2 distinguishes. */
    default byte[] toBytes() {
        return RespEncoder.toBytes(this);
    }

    /**
     * Decodes the result of {@link #toBytes}.
     *
     * @throws IllegalArgumentException if {@code bytes} are not exactly one value
     */
    static RespValue ofBytes(byte[] bytes) {
        return ValueDecoder.ofBytes(bytes);
    }
}
