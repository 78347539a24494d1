package io.raftkv.rdb;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;

/**
 * Writes an RDB file that Redis 7.0 and newer can read, see {@link RdbReader}. The records are those that {@link DumpOutput} encodes.
 * Redis reads a type that it knows in a file of any version. So only a value of a newer type needs a newer Redis.
 *
 * <p>Threads: one.
 */
public final class RdbWriter {
    private final OutputStream out;
    private long checksum;
    private long position;

    /**
     * Writes the head of the file.
     *
     * @param out the caller keeps ownership
     * @param settings facts about the file; Redis ignores names that it does not know
     */
    public RdbWriter(OutputStream out, Map<String, String> settings) throws IOException {
        this.out = out;
        write(String.format(Locale.ROOT, "REDIS%04d", RdbVersion.COMMON).getBytes(StandardCharsets.US_ASCII));
        DumpOutput head = new DumpOutput(null, 0);
        settings.forEach((name, value) -> {
            head.type(RdbCode.SETTING);
            head.string(name.getBytes(StandardCharsets.UTF_8));
            head.string(value.getBytes(StandardCharsets.UTF_8));
        });
        write(head.toBytes());
    }

    /** Writes some bytes of the records. */
    public void write(byte[] records) throws IOException {
        checksum = Crc64.of(checksum, records, 0, records.length);
        out.write(records);
        position += records.length;
    }

    /** A place in the file to which the writer can return. */
    public record Mark(long position, long checksum) {}

    /** Returns the present place. */
    public Mark mark() {
        return new Mark(position, checksum);
    }

    /** Returns to an earlier place. The caller removes the bytes behind it. */
    public void reset(Mark mark) {
        position = mark.position;
        checksum = mark.checksum;
    }

    /** Writes the end of the file. */
    public void finish() throws IOException {
        write(new byte[] {(byte) RdbCode.END});
        DumpOutput sum = new DumpOutput(null, 0);
        sum.time(checksum);
        write(sum.toBytes());
    }
}
