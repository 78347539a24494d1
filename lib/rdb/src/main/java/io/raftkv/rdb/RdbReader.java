package io.raftkv.rdb;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Reads an RDB file record by record, in constant memory. Understands the files of Redis 1 to 7.4.
 *
 * <pre>
 * "REDIS" | 4 digits: version | records | u8 0xff | u64 checksum of everything before, since version 5
 * record = code, and what belongs to it
 * value  = [0xfd u32 seconds | 0xfc u64 ms: deadline] | u8 type | key | value
 * </pre>
 *
 * <p>The values are not decoded. Their bytes become the payloads of RESTORE.
 *
 * <pre>{@code
 * RdbReader reader = new RdbReader(in, 1 << 20);
 * for (RdbRecord next = reader.next(); next != null; next = reader.next()) { … }
 * }</pre>
 *
 * <p>Threads: one.
 */
public final class RdbReader {
    /** Newer versions have only new records and types, which are refused one by one. */
    private static final int NEWEST_VERSION = 12;

    private static final int FIRST_WITH_CHECKSUM = 5;

    private final RdbInput in;
    private final long partBytes;
    private final int version;
    private boolean ended;

    /** Continues a value whose last part was not read yet. */
    private @Nullable Parts parts;

    /**
     * Reads the head of the file.
     *
     * @param partBytes larger values are returned in parts of about this length; compressed ones count with their full length
     * @throws RdbException if it is no RDB file
     */
    public RdbReader(InputStream source, long partBytes) throws IOException {
        this.in = new RdbInput(source);
        this.partBytes = partBytes;
        StringBuilder head = new StringBuilder();
        for (int i = 0; i < 9; i++) {
            head.append((char) in.u8());
        }
        if (!head.toString().matches("REDIS\\d{4}")) {
            throw new RdbException("this is no RDB file; such a file begins with REDIS and four digits");
        }
        version = Integer.parseInt(head.substring(5));
        if (version < 1 || version > NEWEST_VERSION) {
            throw new RdbException("the file has version " + version + "; versions 1 to " + NEWEST_VERSION
                    + " can be read, which are those of Redis 1 to 7.4");
        }
    }

    /**
     * Returns a reader for the payload of DUMP, which then has the parts of this value.
     *
     * @param payload see {@link DumpOutput#ofNewer}
     */
    public static RdbReader ofDump(byte[] key, long deadlineMs, byte[] payload, long partBytes) throws IOException {
        DumpOutput head = new DumpOutput(null, 0);
        head.bytes("REDIS0001".getBytes(StandardCharsets.US_ASCII)); // Such a file has no checksum.
        if (deadlineMs != RdbRecord.NO_DEADLINE) {
            head.type(RdbCode.DEADLINE);
            head.time(deadlineMs);
        }
        head.type(payload[0]);
        head.string(key);
        InputStream value = new ByteArrayInputStream(payload, 1, payload.length - 1 - DumpOutput.FOOTER_BYTES);
        InputStream end = new ByteArrayInputStream(new byte[] {(byte) RdbCode.END});
        return new RdbReader(
                new SequenceInputStream(new SequenceInputStream(new ByteArrayInputStream(head.toBytes()), value), end),
                partBytes);
    }

    /** Returns the number of bytes that were read. */
    public long position() {
        return in.position();
    }

    /**
     * Returns the next record, or null at the end of the file. Then the checksum was correct.
     *
     * @throws RdbException if the file is damaged or incomplete. The earlier records may be damaged too, unless they were read before
     */
    public @Nullable RdbRecord next() throws IOException {
        if (parts != null) {
            return nextPart(parts);
        }
        long deadlineMs = RdbRecord.NO_DEADLINE;
        while (!ended) {
            int code = in.u8();
            switch (code) {
                case RdbCode.DEADLINE_SECONDS -> deadlineMs = 1_000L * (int) in.number(Integer.BYTES);
                case RdbCode.DEADLINE -> deadlineMs = in.number(Long.BYTES);
                case RdbCode.IDLE_TIME -> in.length();
                case RdbCode.FREQUENCY -> in.u8();
                case RdbCode.SIZES -> {
                    in.length();
                    in.length();
                }
                case RdbCode.SLOT -> {
                    in.length();
                    in.length();
                    in.length();
                }
                case RdbCode.MODULE_DATA -> skipModuleData();
                case RdbCode.DATABASE -> {
                    return new RdbRecord.Database((int) Math.min(in.count(), Integer.MAX_VALUE));
                }
                case RdbCode.SETTING -> {
                    String name = new String(in.string(), StandardCharsets.UTF_8);
                    return new RdbRecord.Setting(name, in.string());
                }
                case RdbCode.LIBRARY -> {
                    return new RdbRecord.Library(in.string());
                }
                case RdbCode.END -> end();
                default -> {
                    return value(code, deadlineMs);
                }
            }
        }
        return null;
    }

    private void end() throws IOException {
        ended = true;
        if (version >= FIRST_WITH_CHECKSUM) {
            long expected = in.checksum();
            long found = in.number(Long.BYTES);
            if (found != 0 && found != expected) { // Redis writes 0 if it is configured without checksums.
                throw new RdbException("the checksum of the file is wrong; the file is damaged");
            }
        }
    }

    private RdbRecord value(int code, long deadlineMs) throws IOException {
        if (code > RdbCode.STREAM_NEW || code == 8) {
            throw in.damaged(
                    "a value has the unknown type " + code + "; Redis 7.2 and older do not write it. It stands");
        }
        byte[] key = in.string();
        if (code == RdbCode.MODULE) {
            skipModuleData();
            return new RdbRecord.ModuleValue(key);
        } else if (code == RdbCode.MODULE_OLD) {
            throw in.damaged("the key '" + new String(key, StandardCharsets.UTF_8)
                    + "' belongs to an old module, whose values have no known length. It stands");
        }
        Parts next = new Parts(key, deadlineMs, code, countOf(code));
        parts = next;
        return nextPart(next);
    }

    /** Returns the number of items of a value, or -1 if its encoding is one string. */
    private long countOf(int code) throws IOException {
        return switch (code) {
            case RdbCode.LIST,
                    RdbCode.SET,
                    RdbCode.HASH,
                    RdbCode.ZSET,
                    RdbCode.ZSET_WITH_TEXTS,
                    RdbCode.LIST_QUICKLIST,
                    RdbCode.LIST_QUICKLIST_2,
                    RdbCode.STREAM_OLD,
                    RdbCode.STREAM,
                    RdbCode.STREAM_NEW -> in.count();
            default -> -1;
        };
    }

    /** A value that is being read. */
    private static final class Parts {
        final byte[] key;
        final long deadlineMs;
        final int code;
        /** The items that are left. */
        long left;

        boolean isFirst = true;

        Parts(byte[] key, long deadlineMs, int code, long left) {
            this.key = key;
            this.deadlineMs = deadlineMs;
            this.code = code;
            this.left = left;
        }

        boolean isStream() {
            return code == RdbCode.STREAM_OLD || code == RdbCode.STREAM || code == RdbCode.STREAM_NEW;
        }
    }

    private RdbRecord nextPart(Parts value) throws IOException {
        ByteArrayOutputStream items = new ByteArrayOutputStream();
        long from = in.expandedPosition();
        long count = 0;
        in.copyTo(items);
        if (value.left < 0) {
            in.skipString();
        } else {
            while (value.left > 0 && in.expandedPosition() - from < partBytes) {
                skipItem(value.code);
                value.left--;
                count++;
            }
        }
        boolean isLast = value.left <= 0;
        if (isLast && value.isStream()) {
            skipStreamHead(value.code);
        }
        in.copyTo(null);
        DumpOutput payload = new DumpOutput(value.code);
        if (value.left >= 0) {
            payload.length(count);
        }
        payload.bytes(items.toByteArray());
        if (!isLast && value.isStream()) {
            writeStreamHead(payload, value.code);
        }
        RdbRecord part = new RdbRecord.Value(value.key, value.deadlineMs, payload.finish(), value.isFirst, isLast);
        value.isFirst = false;
        parts = isLast ? null : value;
        return part;
    }

    private void skipItem(int code) throws IOException {
        switch (code) {
            case RdbCode.HASH, RdbCode.STREAM_OLD, RdbCode.STREAM, RdbCode.STREAM_NEW -> {
                in.skipString();
                in.skipString();
            }
            case RdbCode.ZSET -> {
                in.skipString();
                in.skip(Double.BYTES);
            }
            case RdbCode.ZSET_WITH_TEXTS -> {
                in.skipString();
                int length = in.u8();
                in.skip(length < 0xfd ? length : 0); // Above are infinite numbers, and those that are none.
            }
            case RdbCode.LIST_QUICKLIST_2 -> {
                in.length();
                in.skipString();
            }
            default -> in.skipString();
        }
    }

    /** Moves behind the numbers and the groups of a stream. */
    private void skipStreamHead(int code) throws IOException {
        boolean isOld = code == RdbCode.STREAM_OLD;
        for (int i = isOld ? 3 : 8; i > 0; i--) {
            in.length();
        }
        for (long groups = in.count(); groups > 0; groups--) {
            in.skipString();
            for (int i = isOld ? 2 : 3; i > 0; i--) {
                in.length();
            }
            for (long pending = in.count(); pending > 0; pending--) {
                in.skip(3 * Long.BYTES);
                in.length();
            }
            for (long consumers = in.count(); consumers > 0; consumers--) {
                in.skipString();
                in.skip(code == RdbCode.STREAM_NEW ? 2 * Long.BYTES : Long.BYTES);
                for (long pending = in.count(); pending > 0; pending--) {
                    in.skip(2 * Long.BYTES);
                }
            }
        }
    }

    /** Writes the head of a part that does not know it: the highest last id, and no groups. */
    private static void writeStreamHead(DumpOutput out, int code) {
        out.length(0);
        out.length(-1);
        out.length(-1);
        for (int i = code == RdbCode.STREAM_OLD ? 1 : 6; i > 0; i--) {
            out.length(0);
        }
    }

    /** Moves behind the data of a module, which consist of numbers and strings, each behind its kind. */
    private void skipModuleData() throws IOException {
        in.length(); // The module.
        for (long kind = in.length(); kind != 0; kind = in.length()) {
            switch ((int) kind) {
                case 1, 2 -> in.length();
                case 3 -> in.skip(Float.BYTES);
                case 4 -> in.skip(Double.BYTES);
                case 5 -> in.skipString();
                default -> throw in.damaged("the data of a module has the unknown kind " + kind);
            }
        }
    }
}
