package io.raftkv.rdb;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Writes the payload of DUMP:
 *
 * <pre>
 * u8 type | value | u16 version | u64 checksum of all bytes before      (both little-endian)
 * </pre>
 *
 * <p>Only the zeros of {@linkplain #sparseString sparse strings} are compressed.
 *
 * <p>The same methods write the records of an RDB file, which may be larger than the memory. Then {@link Receiver} gets the bytes part by
 * part.
 */
public final class DumpOutput {

    static final int FOOTER_BYTES = 10;

    private final ByteArrayOutputStream out = new UnlockedBytes();
    private final @Nullable Receiver receiver;
    /** The bytes in {@link #out} that the receiver should get at once. */
    private final int partBytes;

    /** Gets the bytes part by part. */
    @FunctionalInterface
    public interface Receiver {
        /** Called with at least as many bytes as agreed, except for the last part. The receiver owns the array. */
        void write(byte[] part);

        /** Receives the length of a string that is longer than a part, before it is written, and 0 afterwards. */
        default void holding(int bytes) {}
    }

    /** Takes no lock while its array has room. A lock for each byte would take most of the time. */
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // Only one thread writes.
    private static final class UnlockedBytes extends ByteArrayOutputStream {
        @Override
        public void write(int value) {
            if (count == buf.length) {
                super.write(value);
            } else {
                buf[count++] = (byte) value;
            }
        }

        @Override
        public void write(byte[] bytes, int from, int length) {
            if (length > buf.length - count) {
                super.write(bytes, from, length);
            } else {
                System.arraycopy(bytes, from, buf, count, length);
                count += length;
            }
        }

        @Override
        public int size() {
            return count;
        }
    }

    /** Begins a payload. */
    public DumpOutput(int type) {
        this(null, 0);
        out.write(type);
    }

    /** Begins a sequence of records. */
    public DumpOutput(@Nullable Receiver receiver, int partBytes) {
        this.receiver = receiver;
        this.partBytes = partBytes;
    }

    /** Returns whether the bytes leave part by part. */
    public boolean hasReceiver() {
        return receiver != null;
    }

    /** Passes the last part to the receiver. */
    public void flush() {
        if (receiver != null && out.size() > 0) {
            receiver.write(out.toByteArray());
            out.reset();
        }
    }

    /** Returns a stream for bytes of another format. Each of its writes should be shorter than a part. */
    public OutputStream asStream() {
        return new OutputStream() {
            @Override
            public void write(int value) {
                out.write(value);
                flushIfFull();
            }

            @Override
            public void write(byte[] bytes, int from, int length) {
                out.write(bytes, from, length);
                flushIfFull();
            }

            @Override
            public void flush() {
                DumpOutput.this.flush();
            }
        };
    }

    private void flushIfFull() {
        if (receiver != null && out.size() >= partBytes) {
            flush();
        }
    }

    /** Returns a payload without content. */
    public static byte[] empty() {
        return new DumpOutput(null, 0).finish();
    }

    /** Writes the type of a further part. */
    public void type(int type) {
        out.write(type);
    }

    /** Writes the number of strings that follow, or of bytes, or another number without a sign. */
    public void length(long length) {
        if (length >>> 6 == 0) {
            out.write((int) length);
        } else if (length >>> 14 == 0) {
            out.write((int) (length >> 8) | 0x40);
            out.write((int) length);
        } else if (length >>> 32 == 0) {
            out.write(0x80);
            bigEndian(length, Integer.BYTES);
        } else {
            out.write(0x81);
            bigEndian(length, Long.BYTES);
        }
    }

    private void bigEndian(long value, int bytes) {
        for (int i = bytes - 1; i >= 0; i--) {
            out.write((int) (value >>> Byte.SIZE * i));
        }
    }

    private void littleEndian(long value, int bytes) {
        for (int i = 0; i < bytes; i++) {
            out.write((int) (value >>> Byte.SIZE * i));
        }
    }

    public void string(byte[] bytes) {
        length(bytes.length);
        bytes(bytes);
    }

    /** Writes bytes without their length. */
    void bytes(byte[] bytes) {
        Receiver ofLong = bytes.length > partBytes ? receiver : null;
        if (ofLong != null) {
            ofLong.holding(bytes.length);
        }
        int step = receiver == null ? Integer.MAX_VALUE : partBytes;
        for (long at = 0; at < bytes.length; at += step) {
            out.write(bytes, (int) at, (int) Math.min(step, bytes.length - at));
            flushIfFull();
        }
        if (ofLong != null) {
            ofLong.holding(0);
        }
    }

    /** Writes a string that need not fit into the memory. */
    public void string(long length, Iterable<byte[]> pieces) {
        length(length);
        pieces.forEach(this::bytes);
    }

    /** Writes a string that consists mostly of zeros. Reads the pieces twice, because the compressed length comes first. */
    public void sparseString(long length, Iterable<byte[]> pieces) {
        long compressed = 0;
        for (byte[] piece : pieces) {
            compressed += Lzf.compressZeros(piece).length;
        }
        out.write(0xc3);
        length(compressed);
        length(length);
        pieces.forEach(piece -> bytes(Lzf.compressZeros(piece)));
    }

    /** Writes a time in ms. */
    public void time(long ms) {
        littleEndian(ms, Long.BYTES);
    }

    /** Writes two numbers of 64 bits, without their lengths. */
    public void pair(long first, long second) {
        bigEndian(first, Long.BYTES);
        bigEndian(second, Long.BYTES);
        flushIfFull();
    }

    /** Writes a string that is the decimal text of {@code value}. */
    public void integer(int value) {
        int log = value == (byte) value ? 0 : value == (short) value ? 1 : 2;
        out.write(0xc0 | log);
        littleEndian(value, 1 << log);
        flushIfFull();
    }

    public void number(double value) {
        littleEndian(Double.doubleToLongBits(value), Double.BYTES);
    }

    /** Returns the bytes that no receiver has got. */
    byte[] toBytes() {
        return out.toByteArray();
    }

    /** Returns the payload. */
    public byte[] finish() {
        littleEndian(0, Short.BYTES);
        littleEndian(0, Long.BYTES);
        byte[] payload = out.toByteArray();
        int end = payload.length - FOOTER_BYTES;
        ByteBuffer footer = ByteBuffer.wrap(payload).order(ByteOrder.LITTLE_ENDIAN);
        footer.putShort(end, (short) RdbVersion.of(payload[0]));
        footer.putLong(end + Short.BYTES, Crc64.of(payload, end + Short.BYTES));
        return payload;
    }
}
