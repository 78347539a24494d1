package io.raftkv.resp;

import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * The items of a large aggregate, which stay in the encoding of {@link RespValue#toBytes}. Short items take three times as much heap as objects.
 * And a session, a link and a reply can share the one array. Internal to the server.
 *
 * <p>Threads: any; immutable.
 */
public final class PackedItems extends AbstractList<RespValue> implements RandomAccess {
    private static final int LEAST_BYTES = 1 << 20;
    /** Each look at a packed item copies it. Longer values gain nothing by that, because the encoder shares their arrays. */
    private static final int MOST_MEAN_BYTES = 16 << 10;

    private final byte[] bytes;
    /** The offset of the aggregate's header. */
    private final int from;
    /** The offset of each item, and the end of the last one. */
    private final int[] starts;
    /** The items that are packed themselves, by index. */
    private final Map<Integer, RespValue> nested = new TreeMap<>();

    private final int values;

    private PackedItems(byte[] bytes, int from) {
        this.bytes = bytes;
        this.from = from;
        Cursor in = new Cursor(bytes, from);
        this.starts = new int[in.next() + 1];
        int count = 0;
        for (int index = 0; index < size(); index++) {
            starts[index] = in.at;
            int ofItem = in.skip();
            if (isWorthPacking(in.at - starts[index], () -> ofItem)) {
                nested.put(index, packedAt(bytes, starts[index]));
            }
            count += ofItem;
        }
        starts[size()] = in.at;
        this.values = count;
    }

    /** Returns an equal value, which is packed if it has many short items. */
    public static RespValue pack(RespValue value) {
        byte[] bytes = isWorthPacking(value.heapBytes(), () -> countValues(value))
                ? RespEncoder.toBytesInTwoPasses(value)
                : null;
        return bytes == null ? value : packedAt(bytes, 0);
    }

    /** Like {@link RespValue#ofBytes}, for bytes that a server has encoded. The result may keep the array. */
    public static RespValue decode(byte[] bytes) {
        return isWorthPacking(bytes.length, () -> new Cursor(bytes, 0).skip())
                ? packedAt(bytes, 0)
                : RespValue.ofBytes(bytes);
    }

    private static boolean isWorthPacking(long bytes, LongSupplier values) {
        return bytes >= LEAST_BYTES && bytes / values.getAsLong() < MOST_MEAN_BYTES;
    }

    /** Like {@link RespValue#toBytes}. The caller must not change the result. */
    public static byte[] encode(RespValue value) {
        return isPacked(value) ? ((PackedItems) itemsOf(value)).bytes : value.toBytes();
    }

    /** Returns whether {@link #encode} makes no copy. */
    public static boolean isPacked(RespValue value) {
        return itemsOf(value) instanceof PackedItems items && items.areWhole(value);
    }

    /** A caller may have put the items into an aggregate of another type. */
    private boolean areWhole(RespValue value) {
        return from == 0 && toValue().getClass() == value.getClass();
    }

    /** Like {@link List#copyOf}, which would unpack the items. */
    static List<RespValue> copyOf(List<RespValue> items) {
        if (items instanceof PackingList list) {
            return list.seal();
        }
        return items instanceof PackedItems ? items : List.copyOf(items);
    }

    /** Returns the items of an aggregate as a flat list; none for other values and for messages. */
    static List<RespValue> itemsOf(RespValue value) {
        if (value instanceof RespValue.Array array) {
            return array.items();
        } else if (value instanceof RespValue.MapValue map) {
            return map.keysAndValues();
        } else if (value instanceof RespValue.SetValue set) {
            return set.items();
        } else if (value instanceof RespValue.PairedMap map) {
            return map.keysAndValues();
        }
        return value instanceof RespValue.Pairs pairs ? pairs.flat() : List.of();
    }

    private static long countValues(RespValue value) {
        List<RespValue> items = itemsOf(value);
        int packed = PackingList.packedCount(items);
        long count = 1L + packed;
        for (int i = packed; i < items.size(); i++) {
            count += countValues(items.get(i));
        }
        return count;
    }

    private static RespValue packedAt(byte[] bytes, int from) {
        return new PackedItems(bytes, from).toValue();
    }

    private RespValue toValue() {
        return ValueDecoder.aggregate((char) bytes[from], this);
    }

    long heapBytes() {
        return starts[size()] - from + (long) Integer.BYTES * values;
    }

    @Override
    public int size() {
        return starts.length - 1;
    }

    @Override
    public RespValue get(int index) {
        int start = starts[Objects.checkIndex(index, size())];
        if (bytes[start] == '$') {
            Cursor in = new Cursor(bytes, start + 1);
            int length = in.length();
            return RespValue.bulk(Arrays.copyOfRange(bytes, in.at, in.at + length));
        }
        RespValue packed = nested.get(index);
        return packed != null ? packed : RespValue.ofBytes(Arrays.copyOfRange(bytes, start, starts[index + 1]));
    }

    /** Finds the ends of encoded values. */
    private static final class Cursor {
        private final byte[] bytes;
        private int at;

        Cursor(byte[] bytes, int at) {
            this.bytes = bytes;
            this.at = at;
        }

        /** Passes a value with all its items, and returns the number of these values. */
        int skip() {
            int count = 0;
            for (int left = 1; left > 0; count++) {
                left += next() - 1;
            }
            return count;
        }

        /** Passes a single value or the header of an aggregate. Returns the number of its items. */
        int next() {
            return switch (bytes[at++]) {
                case '*', '~', '>', RespEncoder.PAIRS, RespEncoder.PAIRED_MAP -> length();
                case '%' -> 2 * length();
                case '$', '=' -> {
                    int length = length();
                    at += length + 2;
                    yield 0;
                }
                default -> {
                    endLine();
                    yield 0;
                }
            };
        }

        /** Reads the rest of a header. That of a null array counts as 0. */
        int length() {
            int length = 0;
            while (bytes[at] >= '0') {
                length = 10 * length + bytes[at++] - '0';
            }
            endLine();
            return length;
        }

        private void endLine() {
            while (bytes[at] != '\n') {
                at++;
            }
            at++;
        }
    }
}
