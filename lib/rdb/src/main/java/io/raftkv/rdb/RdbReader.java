package io.raftkv.rdb;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads an RDB file record by record, in constant memory. Understands the files of Redis 1 to 8.8, and of Valkey 7 to 9.1.
 *
 * <pre>
 * "REDIS" | 4 digits, or "VALKEY" | 3 digits: version | records | u8 0xff | u64 checksum of everything before, since version 5
 * record = code, and what belongs to it
 * value  = [0xfd u32 seconds | 0xfc u64 ms: deadline] | u8 type | key | value
 * </pre>
 *
 * <p>The values are not decoded. Their bytes become the payloads of RESTORE.
 *
 * <p>Threads: one.
 */
public final class RdbReader {
    private static final int FIRST_WITH_CHECKSUM = 5;
    private static final Pattern HEAD = Pattern.compile("REDIS(\\d{4})|VALKEY(\\d{3})");
    private static final String MODULE_LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    private final RdbInput in;
    private final int version;
    private final int partBytes;
    private final Receiver receiver;

    /** Receives the records of a file in their order. */
    @FunctionalInterface
    public interface Receiver {
        void accept(RdbRecord next) throws IOException;
    }

    private RdbReader(RdbInput in, int version, int partBytes, Receiver receiver) {
        this.in = in;
        this.version = version;
        this.partBytes = partBytes;
        this.receiver = receiver;
    }

    /**
     * Reads a file, and compares its checksum at the end.
     *
     * @param partBytes larger values arrive in parts of about this length; compressed ones count with their full length
     * @return what follows the file, as the commands do in an append-only file
     * @throws RdbException if the file is damaged, incomplete or too new. The records until then may be damaged too
     */
    public static InputStream read(InputStream source, int partBytes, Receiver receiver) throws IOException {
        RdbInput in = new RdbInput(source);
        new RdbReader(in, version(in), partBytes, receiver).records();
        return in.rest();
    }

    /** Returns the value of a {@link RdbRecord.Setting} before the first other record of a file, or null. */
    public static @Nullable String setting(InputStream source, String name) throws IOException {
        RdbInput in = new RdbInput(source);
        version(in);
        while (in.u8() == RdbCode.SETTING) {
            if (new String(in.string(), StandardCharsets.UTF_8).equals(name)) {
                return new String(in.string(), StandardCharsets.UTF_8);
            }
            in.skipString();
        }
        return null;
    }

    /** Passes the payload of DUMP as a value, or as its parts. */
    public static void readDump(byte[] key, long deadlineMs, byte[] payload, int partBytes, Receiver receiver)
            throws IOException {
        int version;
        try {
            version = new DumpInput(payload).version();
        } catch (BadDumpException e) {
            throw new RdbException(
                    "the value of " + name(key) + " is damaged, or comes from a server after Redis 8.8 or Valkey 9.1");
        }
        int length = payload.length - DumpOutput.FOOTER_BYTES;
        RdbInput in = new RdbInput(new ByteArrayInputStream(payload, 0, length), length);
        new RdbReader(in, version, partBytes, receiver).value(in.u8(), key, deadlineMs);
    }

    private static int version(RdbInput in) throws IOException {
        byte[] text = new byte[9];
        in.read(text, 0, text.length);
        Matcher head = HEAD.matcher(new String(text, StandardCharsets.ISO_8859_1));
        if (!head.matches()) {
            throw new RdbException("this is no RDB file; such a file begins with REDIS or VALKEY, and a number");
        }
        int version = Integer.parseInt(head.group(head.group(1) == null ? 2 : 1));
        if (version < 1 || !RdbVersion.isKnown(version)) {
            throw new RdbException(
                    "the file has version " + version + "; those of Redis 1 to 8.8 and Valkey 7 to 9.1 can be read");
        }
        return version;
    }

    private void records() throws IOException {
        long deadlineMs = RdbRecord.NO_DEADLINE;
        for (int code = in.u8(); code != RdbCode.END; code = in.u8()) {
            switch (code) {
                case RdbCode.DEADLINE_SECONDS -> deadlineMs = 1_000L * (int) in.number(Integer.BYTES);
                // RaftKV stores the highest deadline in the same way.
                case RdbCode.DEADLINE -> deadlineMs = Math.min(in.number(Long.BYTES), RdbRecord.NO_DEADLINE - 1);
                case RdbCode.IDLE_TIME -> in.length();
                case RdbCode.FREQUENCY -> in.u8();
                case RdbCode.SIZES -> in.skipLengths(2);
                case RdbCode.SLOT -> in.skipLengths(3);
                case RdbCode.MODULE_DATA -> receiver.accept(new RdbRecord.ModuleData(skipModuleData(), null));
                case RdbCode.DATABASE ->
                    receiver.accept(new RdbRecord.Database((int) Math.min(in.count(), Integer.MAX_VALUE)));
                case RdbCode.SETTING ->
                    receiver.accept(
                            new RdbRecord.Setting(new String(in.string(), StandardCharsets.UTF_8), in.string()));
                case RdbCode.LIBRARY -> receiver.accept(new RdbRecord.Library(in.string()));
                default -> {
                    if (code > Byte.MAX_VALUE) {
                        throw in.damaged("a record has the unknown code " + code);
                    }
                    value(code, in.string(), deadlineMs);
                    deadlineMs = RdbRecord.NO_DEADLINE;
                }
            }
        }
        if (version >= FIRST_WITH_CHECKSUM) {
            long expected = in.checksum();
            long found = in.number(Long.BYTES);
            if (found != 0 && found != expected) { // Redis writes 0 if it is configured without checksums.
                throw new RdbException("the checksum of the file is wrong; the file is damaged");
            }
        }
    }

    private void value(int code, byte[] key, long deadlineMs) throws IOException {
        if (code == RdbCode.MODULE) {
            receiver.accept(new RdbRecord.ModuleData(skipModuleData(), key));
        } else if (RdbVersion.hasType(version, code)) {
            new ValueParts(in, code, key, deadlineMs, partBytes, receiver).read();
        } else {
            // Its length is unknown, so nothing behind it can be read.
            String type = code == RdbCode.ARRAY
                    ? "is an array"
                    : code == RdbCode.MODULE_OLD ? "belongs to an old module" : "has the type " + code;
            throw new RdbException(name(key) + " " + type + ", which RaftKV cannot store");
        }
    }

    private static String name(byte[] key) {
        return "key '" + new String(key, 0, Math.min(key.length, 100), StandardCharsets.UTF_8) + "'";
    }

    /** Moves behind the data of a module, which consist of numbers and strings, each behind its kind. Returns the name of its type. */
    private String skipModuleData() throws IOException {
        long id = in.length();
        for (long kind = in.length(); kind != 0; kind = in.length()) {
            switch ((int) kind) {
                case 1, 2 -> in.length();
                case 3 -> in.skip(Float.BYTES);
                case 4 -> in.skip(Double.BYTES);
                case 5 -> in.skipString();
                default -> throw in.damaged("the data of a module has the unknown kind " + kind);
            }
        }
        StringBuilder name = new StringBuilder();
        for (int shift = 58; shift >= 10; shift -= 6) { // Nine letters, then 10 bits for a version.
            name.append(MODULE_LETTERS.charAt((int) (id >>> shift) & 0x3f));
        }
        return name.toString();
    }
}
