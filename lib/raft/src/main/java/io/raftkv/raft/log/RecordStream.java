package io.raftkv.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Reads durable records through a small buffer, because a record can be larger than the free heap. The bytes of a record are valid only
 * after {@link #end} has returned.
 *
 * <p>Threads: one.
 */
final class RecordStream {
    private static final int WINDOW_BYTES = 256 << 10;

    private final Segment segment;
    private final long to;
    private final ByteBuffer window;
    private final ByteBuffer seed = RecordFormat.newSeed();
    private final CRC32C crc = new CRC32C();

    /** File offsets: {@code recordFrom <= offset <= recordTo}. The position of the window is at {@code offset}. */
    private long offset;

    private long recordFrom;
    private long recordTo;
    private int expectedCrc;

    /** Reads the records between two offsets of a file. */
    RecordStream(Segment segment, long from, long to) {
        this.segment = segment;
        this.offset = from;
        this.to = to;
        this.window = ByteBuffer.allocate((int) Math.min(WINDOW_BYTES, Math.max(0, to - from)))
                .limit(0);
    }

    boolean hasNext() {
        return offset < to;
    }

    /** Begins the next record, and returns the number of its items. */
    int begin() throws IOException {
        recordFrom = offset;
        recordTo = to;
        ByteBuffer header = next(RecordFormat.HEADER_BYTES);
        int length = header.getInt(0);
        require(length - RecordFormat.HEADER_BYTES);
        recordTo = recordFrom + length;
        expectedCrc = header.getInt(RecordFormat.CRC_AT);
        RecordFormat.beginCrc(crc, seed, segment.seq(), recordFrom, header, 0);
        return header.getInt(RecordFormat.ITEMS_AT);
    }

    /** Skips the rest of the record, and compares its checksum. */
    void end() throws IOException {
        skip((int) (recordTo - offset));
        if ((int) crc.getValue() != expectedCrc) {
            throw damaged();
        }
    }

    /** Returns the next few bytes. The result is invalid after the next call. */
    ByteBuffer next(int bytes) throws IOException {
        require(bytes);
        if (window.remaining() < bytes) {
            window.compact().limit((int) Math.min(window.capacity(), to - offset));
            segment.read(window, offset + window.position());
            if (window.flip().remaining() < bytes) {
                throw damaged();
            }
        }
        int at = window.position();
        crc.update(window.array(), at, bytes);
        window.position(at + bytes);
        offset += bytes;
        return window.slice(at, bytes);
    }

    /** Fills {@code target} with the next bytes. */
    void read(ByteBuffer target) throws IOException {
        while (target.hasRemaining()) {
            target.put(piece(target.remaining()));
        }
    }

    void skip(int bytes) throws IOException {
        require(bytes);
        for (int left = bytes; left > 0; ) {
            left -= piece(left).remaining();
        }
    }

    private ByteBuffer piece(int mostBytes) throws IOException {
        return next(Math.min(mostBytes, window.hasRemaining() ? window.remaining() : window.capacity()));
    }

    /** Checks that the record has so many further bytes. */
    void require(int bytes) throws LogException {
        if (bytes < 0 || bytes > recordTo - offset) {
            throw damaged();
        }
    }

    LogException damaged() {
        return damaged("a durable record is damaged");
    }

    LogException damaged(String why) {
        return LogException.damaged(segment.path(), recordFrom, why);
    }
}
