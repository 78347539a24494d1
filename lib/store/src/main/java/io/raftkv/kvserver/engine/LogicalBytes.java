package io.raftkv.kvserver.engine;

/** The bytes of keys and values as all replicas count them, whatever memory they take on one server. */
final class LogicalBytes {
    /** Added for each key. */
    static final int KEY = 32;
    /** Added for each row of a value. */
    static final int ROW = 8;

    private LogicalBytes() {}

    static long ofRow(int keyLength, int valueLength) {
        return (long) ROW + keyLength + valueLength;
    }

    /** Returns the bytes of all rows in a leaf. */
    static long ofRows(byte[] a, int page) {
        long bytes = 0;
        int count = Page.count(a, page);
        for (int i = 0; i < count; i++) {
            bytes += ofRow(Page.keyLength(a, Page.row(a, page, i)), Page.valueLength(a, page, i));
        }
        return bytes;
    }
}
