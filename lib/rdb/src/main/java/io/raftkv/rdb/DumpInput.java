package io.raftkv.rdb;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the parts of the payload of RESTORE, see {@link DumpOutput}: numbers, strings and lists of strings, in all encodings of Redis.
 *
 * <p>A damaged payload causes an exception, and never a large array.
 */
public final class DumpInput {
    /** The most memory that one payload may take by default, because compressed strings may become 88 times longer. */
    public static final int MAX_HEAP_BYTES = 64 << 20;

    private static final int HEAP_BYTES_PER_STRING = 32;
    private static final int END_OF_LIST = 0xff;

    private final ByteReader in;
    private final int maxHeapBytes;
    private final int version;
    private long heapBytes;

    /** @throws BadDumpException if the version is too new or the checksum is wrong */
    public DumpInput(byte[] payload) throws BadDumpException {
        this(payload, MAX_HEAP_BYTES);
    }

    /** @param maxHeapBytes the most memory that the decoded payload may take */
    public DumpInput(byte[] payload, int maxHeapBytes) throws BadDumpException {
        this.maxHeapBytes = maxHeapBytes;
        int end = payload.length - DumpOutput.FOOTER_BYTES;
        if (end < 0) {
            throw BadDumpException.footer();
        }
        ByteReader footer = new ByteReader(payload, end, payload.length);
        version = (int) footer.unsigned(Short.BYTES);
        if (!RdbVersion.isKnown(version) || footer.unsigned(Long.BYTES) != Crc64.of(payload, end + Short.BYTES)) {
            throw BadDumpException.footer();
        }
        in = new ByteReader(payload, 0, end);
    }

    int version() {
        return version;
    }

    /** Refuses what Redis 7.0 would refuse for its version. */
    public DumpInput ofRedis7() throws BadDumpException {
        if (version > RdbVersion.COMMON) {
            throw BadDumpException.footer();
        }
        return this;
    }

    /** Returns whether everything was read. */
    public boolean isAtEnd() {
        return in.left() == 0;
    }

    /** Reads the type, which is the first byte. */
    public int type() throws BadDumpException {
        return in.u8();
    }

    /** Reads the number of strings that follow, or of bytes, or another number without a sign. */
    long length() throws BadDumpException {
        return length(in.u8());
    }

    private long length(int first) throws BadDumpException {
        return switch (first >>> 6) {
            case 0 -> first;
            case 1 -> in.bigEndian(first & 0x3f, 1);
            default ->
                switch (first) {
                    case 0x80 -> in.bigEndian(0, Integer.BYTES);
                    case 0x81 -> in.bigEndian(0, Long.BYTES);
                    default -> throw BadDumpException.format();
                };
        };
    }

    /** Reads a time in ms. */
    long time() throws BadDumpException {
        return in.signed(Long.BYTES);
    }

    /** Reads one of two numbers, see {@link DumpOutput#pair}. */
    long part() throws BadDumpException {
        take(0);
        return in.bigEndian(0, Long.BYTES);
    }

    /** Reads a string: its bytes, an integer, or compressed bytes. */
    public byte[] string() throws BadDumpException {
        return string(Long.MAX_VALUE);
    }

    /** Like {@link #string()}, and refuses to decompress more than so many bytes. */
    public byte[] string(long maxBytes) throws BadDumpException {
        int first = in.u8();
        return switch (first) {
            case 0xc0, 0xc1, 0xc2 -> text(in.signed(1 << (first & 3)));
            case 0xc3 -> compressed(maxBytes);
            default -> bytes(in, length(first));
        };
    }

    double number() throws BadDumpException {
        return Double.longBitsToDouble(in.signed(Double.BYTES));
    }

    /** Reads the text of a number, as Redis before 4.0 wrote it. */
    byte[] numberText() throws BadDumpException {
        int length = in.u8();
        return switch (length) {
            case 0xfd -> ascii("nan");
            case 0xfe -> ascii("inf");
            case 0xff -> ascii("-inf");
            default -> bytes(in, length);
        };
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Reads {@code count} strings. */
    List<byte[]> strings(long count) throws BadDumpException {
        List<byte[]> strings = new ArrayList<>(); // Grows with the input, because the count may be wrong.
        for (long i = 0; i < count; i++) {
            strings.add(string());
        }
        return strings;
    }

    /** Returns the decimal text of a number. */
    private byte[] text(long value) throws BadDumpException {
        take(0);
        return ascii(Long.toString(value));
    }

    private byte[] bytes(ByteReader from, long count) throws BadDumpException {
        byte[] bytes = from.bytes(count);
        take(count);
        return bytes;
    }

    private void take(long bytes) throws BadDumpException {
        heapBytes += bytes + HEAP_BYTES_PER_STRING;
        if (bytes > maxHeapBytes || heapBytes > maxHeapBytes) {
            throw BadDumpException.tooLarge(maxHeapBytes);
        }
    }

    private byte[] compressed(long maxBytes) throws BadDumpException {
        long from = length();
        long to = length();
        if (from < 0 || from > in.left() || to < 0 || to > from * Lzf.MAX_RATIO) {
            throw BadDumpException.format();
        } else if (to > maxBytes) {
            throw BadDumpException.tooLarge(maxBytes);
        }
        take(to);
        return Lzf.decompress(in.bytes(from), (int) to);
    }

    /**
     * Reads the texts of a set of integers, which is within a string:
     *
     * <pre>
     * u32 bytes of each integer | u32 count | integers        (all little-endian)
     * </pre>
     */
    List<byte[]> intset() throws BadDumpException {
        byte[] bytes = string();
        ByteReader set = new ByteReader(bytes, 0, bytes.length);
        long width = set.unsigned(Integer.BYTES);
        long count = set.unsigned(Integer.BYTES);
        if (width != Short.BYTES && width != Integer.BYTES && width != Long.BYTES || set.left() != width * count) {
            throw BadDumpException.format();
        }
        List<byte[]> integers = new ArrayList<>();
        while (set.left() > 0) {
            integers.add(text(set.signed((int) width)));
        }
        return integers;
    }

    /**
     * Reads the strings of a listpack, which is within a string:
     *
     * <pre>
     * u32 bytes | u16 count | entries | u8 0xff        (all little-endian)
     * entry = encoding, value | length of the entry, which is for reading backwards
     * </pre>
     */
    List<byte[]> listpack() throws BadDumpException {
        byte[] bytes = string();
        ByteReader list = new ByteReader(bytes, 0, bytes.length);
        checkSize(list.unsigned(Integer.BYTES), bytes);
        list.skip(Short.BYTES);
        List<byte[]> strings = new ArrayList<>();
        for (int first = list.u8(); first != END_OF_LIST; first = list.u8()) {
            int before = list.left() + 1;
            strings.add(listpackEntry(list, first));
            list.skip(lengthBytes(before - list.left()));
        }
        return strings;
    }

    /** Returns the size of the length behind an entry of a listpack. */
    static int lengthBytes(int length) {
        return length < 128 ? 1 : length < 16_383 ? 2 : length < 2_097_151 ? 3 : length < 268_435_455 ? 4 : 5;
    }

    private static void checkSize(long size, byte[] bytes) throws BadDumpException {
        if (size != bytes.length) {
            throw BadDumpException.format();
        }
    }

    private byte[] listpackEntry(ByteReader list, int first) throws BadDumpException {
        if (first < 0x80) {
            return text(first);
        } else if (first < 0xc0) {
            return bytes(list, first & 0x3f);
        } else if (first < 0xe0) {
            return text(list.bigEndian(first & 0x1f, 1) << 51 >> 51); // 13 bits with a sign.
        } else if (first < 0xf0) {
            return bytes(list, list.bigEndian(first & 0x0f, 1));
        }
        return switch (first) {
            case 0xf0 -> bytes(list, list.unsigned(Integer.BYTES));
            case 0xf1, 0xf2, 0xf3 -> text(list.signed(first - 0xef));
            case 0xf4 -> text(list.signed(Long.BYTES));
            default -> throw BadDumpException.format();
        };
    }

    /**
     * Reads the strings of a ziplist, the format before Redis 7, which is within a string:
     *
     * <pre>
     * u32 bytes | u32 offset of the last entry | u16 count | entries | u8 0xff        (all little-endian)
     * entry = length of the entry before | encoding, value
     * </pre>
     */
    List<byte[]> ziplist() throws BadDumpException {
        byte[] bytes = string();
        ByteReader list = new ByteReader(bytes, 0, bytes.length);
        checkSize(list.unsigned(Integer.BYTES), bytes);
        list.skip(Integer.BYTES + Short.BYTES);
        List<byte[]> strings = new ArrayList<>();
        for (int before = list.u8(); before != END_OF_LIST; before = list.u8()) {
            list.skip(before == 0xfe ? Integer.BYTES : 0);
            strings.add(ziplistEntry(list, list.u8()));
        }
        return strings;
    }

    private byte[] ziplistEntry(ByteReader list, int first) throws BadDumpException {
        return switch (first >>> 6) {
            case 0 -> bytes(list, first);
            case 1 -> bytes(list, list.bigEndian(first & 0x3f, 1));
            case 2 -> bytes(list, list.bigEndian(0, Integer.BYTES));
            default -> text(ziplistNumber(list, first));
        };
    }

    private static long ziplistNumber(ByteReader list, int first) throws BadDumpException {
        return switch (first) {
            case 0xc0 -> list.signed(Short.BYTES);
            case 0xd0 -> list.signed(Integer.BYTES);
            case 0xe0 -> list.signed(Long.BYTES);
            case 0xf0 -> list.signed(3);
            case 0xfe -> list.signed(1);
            default -> {
                if (first <= 0xf0 || first > 0xfd) {
                    throw BadDumpException.format();
                }
                yield first - 0xf1;
            }
        };
    }

    /**
     * Reads the strings of a zipmap, the format before Redis 2.6, which is within a string:
     *
     * <pre>
     * u8 count | (length, name | length, u8 unused bytes, value | unused bytes)* | u8 0xff
     * length = u8 up to 253, or 254 and u32 (little-endian)
     * </pre>
     */
    List<byte[]> zipmap() throws BadDumpException {
        byte[] bytes = string();
        ByteReader map = new ByteReader(bytes, 0, bytes.length);
        map.skip(1); // The count is wrong for large maps.
        List<byte[]> strings = new ArrayList<>();
        for (int first = map.u8(); first != END_OF_LIST; first = map.u8()) {
            boolean isValue = strings.size() % 2 != 0;
            long length = first == 0xfe ? map.unsigned(Integer.BYTES) : first;
            int unused = isValue ? map.u8() : 0;
            strings.add(bytes(map, length));
            map.skip(unused);
        }
        return strings;
    }
}
