package io.raftkv.kvserver.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * The bytes of a page: rows in the order of their keys as unsigned bytes, without gaps.
 *
 * <pre>
 * u16 count | u8 level | u8 format | u32 0 | count × end of the row | count × fixed part | count × row
 * fixed part: [u64 head of the key] | [u64 place of the child]
 * row:        varint length of the key | key without its head | value
 * </pre>
 *
 * <ul>
 *   <li>Ends are relative to the first row. They have 32 bits in a {@link #WIDE} page, and 16 bits otherwise.
 *   <li>The head contains the first eight bytes of a key, with zeros behind a shorter key. Most searches need only the heads, which are
 *       close together in memory. A page that is not {@link #KEYED} has no heads: its rows are found by index.
 *   <li>Level 0 is a leaf. Other pages are {@link #INNER} pages, whose rows are children. The value of a child is the number of rows below,
 *       u64. Its key is at most the first key below, and above all keys before. The first key in an inner page has no meaning.
 * </ul>
 *
 * <p>All methods take the array that contains the page, and the index of its first byte. Methods that change a page assume that the bytes
 * behind it are free.
 */
final class Page {
    static final int HEAD_BYTES = 8;
    /** The value of a row in an inner page. */
    static final int CHILD_BYTES = Long.BYTES;
    /** The fixed part of a row in an inner page with keys. */
    static final int INNER_FIXED_BYTES = 2 * Long.BYTES;
    /** The rows have more than 64 KiB. */
    static final int WIDE = 1;
    /** The rows have keys. */
    static final int KEYED = 2;
    /** The rows are children. */
    static final int INNER = 4;

    static final int KEY_HEAD_BYTES = Long.BYTES;
    /** Four numbers of 16 bits that are 1. */
    private static final long EACH_CHAR = 0x0001_0001_0001_0001L;

    private static final VarHandle CHAR = MethodHandles.byteArrayViewVarHandle(char[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle BIG_ENDIAN_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private Page() {}

    /** Returns the format of a page whose rows have {@code rowBytes} together, and which is otherwise as {@code format}. */
    static int format(int format, int rowBytes) {
        return format & ~WIDE | (rowBytes > Character.MAX_VALUE ? WIDE : 0);
    }

    /** Returns the bytes of a page. */
    static int length(int format, int count, int rowBytes) {
        return HEAD_BYTES + count * indexBytes(format) + rowBytes;
    }

    /** Returns the bytes that each row takes outside the part of the page with the rows. */
    static int indexBytes(int format) {
        return endBytes(format) + fixedBytes(format);
    }

    private static int endBytes(int format) {
        return (format & WIDE) == 0 ? Character.BYTES : Integer.BYTES;
    }

    /** Returns the bytes of each row that are not with the row itself: the head of the key, and the place of a child. */
    static int fixedBytes(int format) {
        return ((format & KEYED) == 0 ? 0 : Long.BYTES) + ((format & INNER) == 0 ? 0 : Long.BYTES);
    }

    /** Writes a page without rows. */
    static void init(byte[] a, int page, int level, int format) {
        LONG.set(a, page, (long) level << 16 | (long) format << 24);
    }

    static int count(byte[] a, int page) {
        return (char) CHAR.get(a, page);
    }

    static int level(byte[] a, int page) {
        return a[page + 2];
    }

    static int format(byte[] a, int page) {
        return a[page + 3];
    }

    static int length(byte[] a, int page) {
        return length(format(a, page), count(a, page), rowBytes(a, page));
    }

    /** Returns the bytes of all rows. */
    static int rowBytes(byte[] a, int page) {
        return start(a, page, count(a, page));
    }

    /** Returns the bytes of the rows {@code [from, to)}. */
    static int rowBytes(byte[] a, int page, int from, int to) {
        return start(a, page, to) - start(a, page, from);
    }

    /** Returns where the fixed parts of the rows are in the array. */
    static int fixed(byte[] a, int page) {
        return page + HEAD_BYTES + count(a, page) * endBytes(format(a, page));
    }

    /** Returns where the first row is in the array. */
    private static int rows(byte[] a, int page) {
        int format = format(a, page);
        return page + HEAD_BYTES + count(a, page) * indexBytes(format);
    }

    /** Returns the start of a row, which is the end of the previous one. The 0 before all ends serves the first row. */
    private static int start(byte[] a, int page, int i) {
        return (format(a, page) & WIDE) == 0
                ? (char) CHAR.get(a, page + HEAD_BYTES + (i - 1) * Character.BYTES)
                : (int) INT.get(a, page + HEAD_BYTES + (i - 1) * Integer.BYTES);
    }

    private static void setEnd(byte[] a, int page, int format, int i, int end) {
        if ((format & WIDE) == 0) {
            CHAR.set(a, page + HEAD_BYTES + i * Character.BYTES, (char) end);
        } else {
            INT.set(a, page + HEAD_BYTES + i * Integer.BYTES, end);
        }
    }

    private static void moveEnds(byte[] a, int page, int format, int from, int to, int by) {
        if ((format & WIDE) == 0) {
            int last = page + HEAD_BYTES + to * Character.BYTES;
            int at = page + HEAD_BYTES + from * Character.BYTES;
            for (;
                    at <= last - Long.BYTES;
                    at += Long.BYTES) { // Each end stays in its range, so none carries into the next.
                LONG.set(a, at, (long) LONG.get(a, at) + by * EACH_CHAR);
            }
            for (; at < last; at += Character.BYTES) {
                CHAR.set(a, at, (char) ((char) CHAR.get(a, at) + by));
            }
        } else {
            int last = page + HEAD_BYTES + to * Integer.BYTES;
            for (int at = page + HEAD_BYTES + from * Integer.BYTES; at < last; at += Integer.BYTES) {
                INT.set(a, at, (int) INT.get(a, at) + by);
            }
        }
    }

    /** Returns where a row is in the array. */
    static int row(byte[] a, int page, int i) {
        return rows(a, page) + start(a, page, i);
    }

    /** Returns the bytes of a row in the part of the page with the rows. */
    static int rowLength(int keyLength, int valueLength) {
        return lengthOfVarint(keyLength) + Math.max(0, keyLength - KEY_HEAD_BYTES) + valueLength;
    }

    private static int lengthOfVarint(int number) {
        return number < 0x80 ? 1 : (38 - Integer.numberOfLeadingZeros(number)) / 7;
    }

    static int keyLength(byte[] a, int row) {
        int length = a[row];
        return length >= 0 ? length : longKeyLength(a, row);
    }

    private static int longKeyLength(byte[] a, int row) {
        int length = 0;
        int at = row;
        for (int shift = 0; ; shift += 7) {
            int part = a[at++];
            length |= (part & 0x7f) << shift;
            if (part >= 0) {
                return length;
            }
        }
    }

    /** Returns where the key continues after its head. */
    static int keyRestAt(byte[] a, int row) {
        int at = row;
        while (a[at] < 0) {
            at++;
        }
        return at + 1;
    }

    /** Returns where the value of a row is in the array. */
    static int valueAt(byte[] a, int row) {
        return keyRestAt(a, row) + Math.max(0, keyLength(a, row) - KEY_HEAD_BYTES);
    }

    static int valueLength(byte[] a, int page, int i) {
        int row = row(a, page, i);
        return row + rowBytes(a, page, i, i + 1) - valueAt(a, row);
    }

    /** Returns the first eight bytes of a key as a number. Signed numbers have the same order as the unsigned bytes. */
    static long head(byte[] key, int length) {
        long head = 0;
        if (length >= KEY_HEAD_BYTES) {
            head = (long) BIG_ENDIAN_LONG.get(key, 0);
        } else {
            for (int i = 0; i < length; i++) {
                head |= (key[i] & 0xffL) << 56 - 8 * i;
            }
        }
        return head ^ Long.MIN_VALUE;
    }

    static long bigEndian(byte[] a, int at) {
        return (long) BIG_ENDIAN_LONG.get(a, at);
    }

    /** Returns the first eight bytes of a key as a big-endian number. */
    static long keyHead(byte[] a, int page, int i) {
        return headAt(a, fixed(a, page), fixedBytes(format(a, page)), i) ^ Long.MIN_VALUE;
    }

    /** Returns a head for comparisons, in the fixed parts of rows that begin at {@code fixed}. */
    static long headAt(byte[] a, int fixed, int fixedBytes, int i) {
        return (long) LONG.get(a, fixed + i * fixedBytes);
    }

    /** Returns a copy of a key. */
    static byte[] key(byte[] a, int page, int i) {
        int row = row(a, page, i);
        int length = keyLength(a, row);
        return length == 0 ? new byte[0] : key(keyHead(a, page, i), a, keyRestAt(a, row), 0, length);
    }

    /**
     * Returns a copy of the bytes {@code [from, length)} of a key.
     *
     * @param from at most {@link #KEY_HEAD_BYTES}
     */
    static byte[] key(long head, byte[] a, int restAt, int from, int length) {
        byte[] key = new byte[length - from];
        int inHead = Math.min(length, KEY_HEAD_BYTES) - from;
        if (key.length >= KEY_HEAD_BYTES) {
            BIG_ENDIAN_LONG.set(key, 0, head << Byte.SIZE * from);
        } else {
            for (int i = 0; i < inHead; i++) {
                key[i] = (byte) (head >>> 56 - Byte.SIZE * (from + i));
            }
        }
        System.arraycopy(a, restAt, key, inHead, key.length - inHead);
        return key;
    }

    /** Returns the index of the first row from {@code from} on whose key continues with {@code rest} behind its head, or -1. */
    static int findRest(byte[] a, int page, int from, byte[] rest) {
        int rows = rows(a, page);
        int count = count(a, page);
        int length = KEY_HEAD_BYTES + rest.length;
        int last = rest.length - 1; // Similar names often differ at the end.
        for (int i = from; i < count; i++) {
            int row = rows + start(a, page, i);
            if (keyLength(a, row) == length) {
                int at = keyRestAt(a, row);
                if (last < 0 || a[at + last] == rest[last] && Arrays.equals(a, at, at + last, rest, 0, last)) {
                    return i;
                }
            }
        }
        return -1;
    }

    /** Makes room for a row before row {@code i}, writes its key, and returns where the value is in the array. */
    static int open(byte[] a, int page, int i, byte[] key, int keyLength, int valueLength) {
        int format = format(a, page);
        int count = count(a, page);
        int ends = page + HEAD_BYTES;
        int heads = fixed(a, page);
        int rows = rows(a, page);
        int start = start(a, page, i);
        int end = start(a, page, count);
        int length = rowLength(keyLength, valueLength);
        int endBytes = endBytes(format);
        int fixedBytes = fixedBytes(format);
        int row = rows + endBytes + fixedBytes + start;
        int ownEnd = ends + i * endBytes;
        int head = heads + i * fixedBytes;
        // The new row has three parts. All bytes between two of them move by the same distance.
        System.arraycopy(a, rows + start, a, row + length, end - start);
        System.arraycopy(a, head, a, head + endBytes + fixedBytes, rows + start - head);
        System.arraycopy(a, ownEnd, a, ownEnd + endBytes, head - ownEnd);
        if (fixedBytes > 0) {
            LONG.set(a, head + endBytes, head(key, keyLength));
        }
        setEnd(a, page, format, i, start + length);
        moveEnds(a, page, format, i + 1, count + 1, length);
        CHAR.set(a, page, (char) (count + 1));
        return writeKey(a, row, key, keyLength);
    }

    /** Writes the length of a key and its rest, and returns where the value is in the array. */
    private static int writeKey(byte[] a, int row, byte[] key, int keyLength) {
        int at = row;
        int rest = keyLength;
        while (rest > 0x7f) {
            a[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        a[at++] = (byte) rest;
        if (keyLength <= KEY_HEAD_BYTES) {
            return at;
        }
        System.arraycopy(key, KEY_HEAD_BYTES, a, at, keyLength - KEY_HEAD_BYTES);
        return at + keyLength - KEY_HEAD_BYTES;
    }

    /** Changes the length of a value by {@code by}. The value keeps its first bytes. */
    static void resize(byte[] a, int page, int i, int by) {
        int count = count(a, page);
        int rows = rows(a, page);
        int end = start(a, page, i + 1);
        System.arraycopy(a, rows + end, a, rows + end + by, start(a, page, count) - end);
        moveEnds(a, page, format(a, page), i, count, by);
    }

    /** Removes a row. */
    static void close(byte[] a, int page, int i) {
        int format = format(a, page);
        int count = count(a, page);
        int ends = page + HEAD_BYTES;
        int heads = fixed(a, page);
        int rows = rows(a, page);
        int start = start(a, page, i);
        int next = start(a, page, i + 1);
        int end = start(a, page, count);
        int endBytes = endBytes(format);
        int fixedBytes = fixedBytes(format);
        moveEnds(a, page, format, i + 1, count, start - next);
        int nextEnd = ends + (i + 1) * endBytes;
        int head = heads + i * fixedBytes;
        System.arraycopy(a, nextEnd, a, nextEnd - endBytes, head - nextEnd);
        System.arraycopy(a, head + fixedBytes, a, head - endBytes, rows + start - head - fixedBytes);
        System.arraycopy(a, rows + next, a, rows - endBytes - fixedBytes + start, end - next);
        CHAR.set(a, page, (char) (count - 1));
    }

    /** Copies the rows {@code [from, to)} of a page behind those of another page, which may be wide where the first one is not. */
    static void append(byte[] a, int page, int from, int to, byte[] target, int targetPage) {
        int format = format(target, targetPage);
        int present = count(target, targetPage);
        int presentBytes = start(target, targetPage, present);
        int added = to - from;
        int heads = fixed(target, targetPage);
        int newHeads = heads + added * endBytes(format);
        int rows = rows(target, targetPage);
        int newRows = rows + added * indexBytes(format);
        int start = start(a, page, from);
        System.arraycopy(target, rows, target, newRows, presentBytes);
        System.arraycopy(a, rows(a, page) + start, target, newRows + presentBytes, start(a, page, to) - start);
        int fixedBytes = fixedBytes(format);
        System.arraycopy(target, heads, target, newHeads, present * fixedBytes);
        System.arraycopy(
                a, fixed(a, page) + from * fixedBytes, target, newHeads + present * fixedBytes, added * fixedBytes);
        for (int i = 0; i < added; i++) {
            setEnd(target, targetPage, format, present + i, presentBytes + start(a, page, from + i + 1) - start);
        }
        CHAR.set(target, targetPage, (char) (present + added));
    }

    /** Returns the index of the row that contains the byte in the middle of all rows. */
    static int middle(byte[] a, int page) {
        int half = rowBytes(a, page) / 2;
        int low = 0;
        int high = count(a, page) - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (start(a, page, middle + 1) > half) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** Returns where the place of a child is in the array. */
    private static int childAt(byte[] a, int page, int i) {
        return fixed(a, page) + (i + 1) * fixedBytes(format(a, page)) - Long.BYTES;
    }

    static long child(byte[] a, int page, int i) {
        return (long) LONG.get(a, childAt(a, page, i));
    }

    static void setChild(byte[] a, int page, int i, long place) {
        LONG.set(a, childAt(a, page, i), place);
    }

    /** Returns where the number of rows below a child is in the array. */
    private static int childCountAt(byte[] a, int page, int i) {
        return rows(a, page) + start(a, page, i + 1) - CHILD_BYTES;
    }

    static long childCount(byte[] a, int page, int i) {
        return (long) LONG.get(a, childCountAt(a, page, i));
    }

    /** Returns the number of rows below the first children of a page. */
    static long childCounts(byte[] a, int page, int children) {
        int rows = rows(a, page) - CHILD_BYTES;
        long sum = 0;
        for (int i = 1; i <= children; i++) {
            sum += (long) LONG.get(a, rows + start(a, page, i));
        }
        return sum;
    }

    static void addChildCount(byte[] a, int page, int i, long more) {
        int at = childCountAt(a, page, i);
        LONG.set(a, at, (long) LONG.get(a, at) + more);
    }

    static void setChildCount(byte[] a, int page, int i, long count) {
        LONG.set(a, childCountAt(a, page, i), count);
    }

    /** Returns the number of rows in all leaves below a page. */
    static long total(byte[] a, int page) {
        int count = count(a, page);
        if (level(a, page) == 0) {
            return count;
        }
        long total = 0;
        for (int i = 0; i < count; i++) {
            total += childCount(a, page, i);
        }
        return total;
    }
}
