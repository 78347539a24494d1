package io.raftkv.raft.log;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Builds records in one reusable direct buffer, and writes them to the end of a file. A record that is larger than the
 * buffer is written in parts, and its checksum last.
 *
 * <p>Threads: that of {@link LogWriter}.
 */
final class RecordWriter {
    /** Zeros are written in advance if they suffice for so many syncs. */
    private static final int SYNCS_PER_ALLOCATION = 4;

    private final ByteBuffer staging;
    private final ByteBuffer late = ByteBuffer.allocateDirect(Integer.BYTES);
    private final ByteBuffer seed = RecordFormat.newSeed();
    private final CRC32C crc = new CRC32C();
    private final RaftOptions options;

    private Segment segment;
    /** File offset of the buffer's first byte. */
    private long stagingOffset;
    /** File offset of the present record. */
    private long recordOffset;
    /** Position in the buffer up to which the checksum of the present record is computed. */
    private int summedTo;

    private long bytesWritten;

    /** {@link #bytesWritten} after the last {@link #flush}. */
    private long bytesFlushed;

    RecordWriter(RaftOptions options, Segment segment, long offset) {
        this.options = options;
        this.staging = ByteBuffer.allocateDirect(options.stagingBytes);
        this.segment = segment;
        this.stagingOffset = offset;
    }

    /** Continues at {@code offset} of another file. Everything for the previous file has been flushed. */
    void switchTo(Segment next, long offset) {
        segment = next;
        stagingOffset = offset;
    }

    /** Returns the file offset of the next record. */
    long offset() {
        return stagingOffset + staging.position();
    }

    /** Returns the file offset of the present record. */
    long recordOffset() {
        return recordOffset;
    }

    long bytesWritten() {
        return bytesWritten;
    }

    void begin(long length, short type, long lsn, long durableLsn, int items) throws IOException {
        if (length > Integer.MAX_VALUE) {
            throw new IllegalStateException("a record of " + length + " bytes is too long");
        }
        ensure(RecordFormat.HEADER_BYTES);
        int at = staging.position();
        recordOffset = offset();
        staging.putInt((int) length).putInt(0).putLong(lsn).putLong(durableLsn);
        staging.putShort(type).putShort((short) 0).putInt(items);
        RecordFormat.beginCrc(crc, seed, segment.seq(), recordOffset, staging, at);
        summedTo = staging.position();
    }

    RecordWriter putItem(byte kind, long groupId) throws IOException {
        ensure(RecordFormat.ITEM_BYTES);
        staging.put(kind).putLong(groupId);
        return this;
    }

    RecordWriter putInt(int value) throws IOException {
        ensure(Integer.BYTES);
        staging.putInt(value);
        return this;
    }

    RecordWriter putLong(long value) throws IOException {
        ensure(Long.BYTES);
        staging.putLong(value);
        return this;
    }

    void putBytes(Bytes bytes) throws IOException {
        if (bytes.length() <= staging.remaining()) {
            bytes.putTo(staging);
            return;
        }
        for (int from = 0; from < bytes.length(); ) {
            ensure(1);
            int to = Math.min(bytes.length(), from + staging.remaining());
            bytes.slice(from, to).putTo(staging);
            from = to;
        }
    }

    /** Ends the record and returns its checksum. */
    int end() throws IOException {
        while (offset() % RecordFormat.ALIGNMENT != 0) {
            ensure(1);
            staging.put((byte) 0);
        }
        sumUp();
        int sum = (int) crc.getValue();
        if (recordOffset >= stagingOffset) {
            staging.putInt((int) (recordOffset - stagingOffset) + RecordFormat.CRC_AT, sum);
        } else {
            segment.write(late.clear().putInt(sum).flip(), recordOffset + RecordFormat.CRC_AT);
        }
        return sum;
    }

    /** Writes the buffer to the file. */
    void flush() throws IOException {
        write(isSmall());
        bytesFlushed = bytesWritten;
    }

    /** Like {@link #flush}, for a record that no sync follows. */
    void flushUnsynced() throws IOException {
        write(false);
    }

    /** Zeros would serve few syncs of a larger size, and double what the disk writes. */
    private boolean isSmall() {
        return bytesWritten + staging.position() - bytesFlushed < options.preallocateBytes / SYNCS_PER_ALLOCATION;
    }

    private void write(boolean mayAllocate) throws IOException {
        if (staging.position() == 0) {
            return;
        }
        int bytes = staging.position();
        long end = stagingOffset + bytes;
        if (mayAllocate && end > segment.allocatedEnd() && end < options.segmentBytes) {
            segment.allocate(end, Math.min(end + options.preallocateBytes, options.segmentBytes));
        }
        segment.write(staging.flip(), stagingOffset);
        staging.clear();
        stagingOffset = end;
        bytesWritten += bytes;
    }

    private void ensure(int bytes) throws IOException {
        if (staging.remaining() < bytes) {
            sumUp();
            write(isSmall());
            summedTo = 0;
        }
    }

    private void sumUp() {
        if (summedTo < staging.position()) {
            RecordFormat.update(crc, staging, summedTo, staging.position());
            summedTo = staging.position();
        }
    }
}
