package io.raftkv.rdb;

/** Decompresses the format of LibLZF. */
final class Lzf {
    /** Three bytes become 264 at most. */
    static final int MAX_RATIO = 88;

    private Lzf() {}

    /** Returns exactly {@code length} bytes. */
    static byte[] decompress(byte[] compressed, int length) throws BadDumpException {
        ByteReader in = new ByteReader(compressed, 0, compressed.length);
        byte[] out = new byte[length];
        int at = 0;
        while (in.left() > 0) {
            int first = in.u8();
            if (first < 0x20) {
                int count = first + 1;
                if (count > length - at) {
                    throw BadDumpException.format();
                }
                System.arraycopy(in.bytes(count), 0, out, at, count);
                at += count;
            } else {
                int count = (first >>> 5) + 2;
                if (count == 9) {
                    count += in.u8();
                }
                int from = at - 1 - (first & 0x1f) * 256 - in.u8();
                if (from < 0 || count > length - at) {
                    throw BadDumpException.format();
                }
                for (int end = at + count; at < end; at++, from++) {
                    out[at] = out[from]; // Byte by byte, because both ranges may overlap.
                }
            }
        }
        if (at != length) {
            throw BadDumpException.format();
        }
        return out;
    }
}
