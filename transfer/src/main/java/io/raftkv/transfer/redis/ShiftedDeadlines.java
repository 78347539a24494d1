package io.raftkv.transfer.redis;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.rdb.BadDumpException;
import io.raftkv.rdb.FieldDeadlines;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbValue;
import io.raftkv.transfer.RealDeadlines;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * Keeps keys and fields from expiring in the cluster while writes of Redis are replayed. Redis may prolong a life in time, and the import may
 * be late. Redis deletes what has expired by commands in its stream. So all deadlines are shifted into the far future until the import ends
 * (docs/adr/0016).
 *
 * <p>Threads: any; no state.
 */
final class ShiftedDeadlines {
    /** Later deadlines, from the year 2527 on, stay as they are. */
    private static final long NEAR_MS = 1L << 44;
    /** Shifted keys expire in some 130 million years. The number is not round, so that no program uses it for "never". */
    static final Shift KEYS = new Shift(0x3a5c_71e9L << 32, false);
    /** Shifted fields expire in the years 3363 to 3920. Redis allows fields no deadline after 4199. */
    static final Shift FIELDS = new Shift(40L << 40, false);
    /** Also refuses the years 2527 to 3363, which are earlier than the shifted deadlines only in the cluster. */
    static final Shift FIELDS_IN_ORDER = new Shift(FIELDS.ms, true);

    static final RealDeadlines REAL = new RealDeadlines(KEYS::real, FIELDS::real);

    private static final Set<String> TIMES = Set.of("EX", "PX", "EXAT", "PXAT");
    private static final Set<String> CONDITIONS = Set.of("IFEQ", "IFNE", "IFDEQ", "IFDNE");

    private ShiftedDeadlines() {}

    /** Moves the near deadlines to a range of their own. So a repeated {@link #real} has no effect. */
    record Shift(long ms, boolean keepsOrder) {
        /** @throws IllegalArgumentException if the deadline would be taken for a shifted one */
        long shifted(long deadlineMs) {
            if (real(deadlineMs) != deadlineMs || keepsOrder && deadlineMs >= NEAR_MS && deadlineMs < ms) {
                throw new IllegalArgumentException(
                        "the deadline " + deadlineMs + ", which lies in a range that this import needs for itself;"
                                + " change it and begin again with an empty folder, or import with --scan or from an RDB file");
            }
            return deadlineMs < NEAR_MS ? Math.max(0, deadlineMs) + ms : deadlineMs;
        }

        long real(long deadlineMs) {
            return deadlineMs >= ms && deadlineMs < ms + NEAR_MS ? deadlineMs - ms : deadlineMs;
        }
    }

    static RdbRecord.Value shifted(RdbRecord.Value value) throws IOException {
        return shifted(value, FIELDS);
    }

    static RdbRecord.Value shifted(RdbRecord.Value value, Shift fields) throws IOException {
        try {
            return new RdbRecord.Value(
                    value.key(),
                    KEYS.shifted(value.deadlineMs()),
                    withShiftedFields(value.payload(), fields),
                    value.isFirst(),
                    value.isLast());
        } catch (IllegalArgumentException e) {
            throw new IOException("key " + ServerLink.shown(value.key()) + " has " + e.getMessage(), e);
        }
    }

    private static byte[] withShiftedFields(byte[] payload, Shift fields) throws IOException {
        try {
            return FieldDeadlines.areIn(payload)
                    ? FieldDeadlines.change(
                            (RdbValue.Fields) RdbValue.read(payload, Integer.MAX_VALUE), fields::shifted)
                    : payload;
        } catch (BadDumpException e) {
            throw new IOException("a hash with deadlines cannot be read", e);
        }
    }

    /**
     * Returns a command that Redis has executed, with shifted deadlines in place of all times.
     *
     * @param nowMs the time from which Redis before 7.0 counts a time to live
     */
    static byte[][] shifted(StreamCommand command, long nowMs) throws IOException {
        return shifted(command, nowMs, FIELDS);
    }

    /** Returns whether a command compares the deadlines of fields. Redis 7.4 passes it on also with the fields that it has not changed. */
    static boolean comparesFields(StreamCommand command) {
        return command.name().matches("hp?expire(at)?")
                && command.words().length > 3
                && Set.of("GT", "LT").contains(StreamCommand.option(command.words()[3]));
    }

    static byte[][] shifted(StreamCommand command, long nowMs, Shift fields) throws IOException {
        byte[][] words = command.words();
        String name = command.name();
        try {
            return switch (name) {
                case "set" -> withOptions(words, 3, KEYS, nowMs);
                case "getex", "increx" -> withOptions(words, 2, KEYS, nowMs);
                case "hsetex", "hgetex" -> withOptions(words, 2, fields, nowMs);
                case "msetex" -> withOptions(words, 2 + 2 * Math.toIntExact(number(words[1])), KEYS, nowMs);
                case "setex", "psetex" ->
                    new byte[][] {
                        word("SET"),
                        words[1],
                        words[3],
                        word("PXAT"),
                        time(name.equals("setex") ? "EX" : "PX", words[2], KEYS, nowMs)
                    };
                case "expire", "pexpire", "expireat", "pexpireat", "hexpire", "hpexpire", "hexpireat", "hpexpireat" ->
                    expire(name, words, fields, nowMs);
                case "restore", "restore-asking" -> restore(words, fields, nowMs);
                default -> words;
            };
        } catch (NumberFormatException | ArithmeticException | IndexOutOfBoundsException e) {
            throw new IOException(command + " has wrong arguments", e);
        } catch (IllegalArgumentException e) {
            throw new IOException(command + " has " + e.getMessage(), e);
        }
    }

    /** Redis passes the command for a key on only if its condition was true. With shifted deadlines, GT and LT could be false. */
    private static byte[][] expire(String name, byte[][] words, Shift fields, long nowMs) {
        boolean isForFields = name.startsWith("h");
        byte[][] changed = isForFields ? words.clone() : Arrays.copyOf(words, 3);
        changed[0] = word(isForFields ? "HPEXPIREAT" : "PEXPIREAT");
        changed[2] = time(
                (name.contains("pexpire") ? "PX" : "EX") + (name.endsWith("at") ? "AT" : ""),
                words[2],
                isForFields ? fields : KEYS,
                nowMs);
        return changed;
    }

    private static byte[][] withOptions(byte[][] words, int from, Shift shift, long nowMs) {
        byte[][] changed = words.clone();
        for (int i = from; i + 1 < words.length; i++) {
            String option = StreamCommand.option(words[i]);
            if (option.equals("FIELDS")) {
                i += 1
                        + Math.toIntExact(number(words[i + 1]))
                                * (StreamCommand.option(words[0]).equals("HSETEX") ? 2 : 1);
            } else if (TIMES.contains(option)) {
                changed[i++] = word("PXAT");
                changed[i] = time(option, words[i], shift, nowMs);
            } else if (CONDITIONS.contains(option)) {
                i++; // Any text.
            }
        }
        return changed;
    }

    private static byte[][] restore(byte[][] words, Shift fields, long nowMs) throws IOException {
        List<byte[]> changed = new ArrayList<>(Arrays.asList(words));
        changed.set(0, word("RESTORE"));
        changed.set(3, withShiftedFields(words[3], fields));
        if (number(words[2]) != 0) {
            boolean isDate = changed.stream().skip(4).anyMatch(option -> StreamCommand.option(option)
                    .equals("ABSTTL"));
            changed.set(2, time(isDate ? "PXAT" : "PX", words[2], KEYS, nowMs));
            if (!isDate) {
                changed.add(4, word("ABSTTL"));
            }
        }
        return changed.toArray(byte[][]::new);
    }

    /** Redis has accepted the time, so nothing overflows. */
    private static byte[] time(String option, byte[] text, Shift shift, long nowMs) {
        long ms = number(text) * (option.startsWith("E") ? 1_000 : 1);
        return word(shift.shifted(option.endsWith("AT") ? ms : nowMs + ms));
    }

    private static long number(byte[] text) {
        return Long.parseLong(new String(text, StandardCharsets.ISO_8859_1));
    }
}
