package io.raftkv.cli.redis;

import static io.raftkv.cli.transfer.ServerLink.word;

import io.raftkv.rdb.BadDumpException;
import io.raftkv.rdb.FieldDeadlines;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbValue;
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
    /** The shifted deadlines lie in the years 3363 to 3920. Redis allows fields no deadline after 4199. */
    static final long SHIFT_MS = 40L << 40;

    private static final Set<String> TIMES = Set.of("EX", "PX", "EXAT", "PXAT");
    private static final Set<String> CONDITIONS = Set.of("IFEQ", "IFNE", "IFDEQ", "IFDNE");

    private ShiftedDeadlines() {}

    static long shifted(long deadlineMs) {
        return deadlineMs < NEAR_MS ? Math.max(0, deadlineMs) + SHIFT_MS : deadlineMs;
    }

    /** Reverses {@link #shifted(long)}. */
    static long real(long deadlineMs) {
        return deadlineMs >= SHIFT_MS && deadlineMs < SHIFT_MS + NEAR_MS ? deadlineMs - SHIFT_MS : deadlineMs;
    }

    static RdbRecord.Value shifted(RdbRecord.Value value) throws IOException {
        return new RdbRecord.Value(
                value.key(),
                shifted(value.deadlineMs()),
                withShiftedFields(value.payload()),
                value.isFirst(),
                value.isLast());
    }

    private static byte[] withShiftedFields(byte[] payload) throws IOException {
        try {
            return FieldDeadlines.areIn(payload)
                    ? FieldDeadlines.change(
                            (RdbValue.Fields) RdbValue.read(payload, Integer.MAX_VALUE), ShiftedDeadlines::shifted)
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
        byte[][] words = command.words();
        String name = command.name();
        try {
            return switch (name) {
                case "set" -> withOptions(words, 3, nowMs);
                case "getex", "increx", "hsetex", "hgetex" -> withOptions(words, 2, nowMs);
                case "msetex" -> withOptions(words, 2 + 2 * Math.toIntExact(number(words[1])), nowMs);
                case "setex", "psetex" ->
                    new byte[][] {
                        word("SET"),
                        words[1],
                        words[3],
                        word("PXAT"),
                        time(name.equals("setex") ? "EX" : "PX", words[2], nowMs)
                    };
                case "expire", "pexpire", "expireat", "pexpireat", "hexpire", "hpexpire", "hexpireat", "hpexpireat" ->
                    expire(name, words, nowMs);
                case "restore", "restore-asking" -> restore(words, nowMs);
                default -> words;
            };
        } catch (NumberFormatException | ArithmeticException | IndexOutOfBoundsException e) {
            throw new IOException(command + " has wrong arguments", e);
        }
    }

    private static byte[][] expire(String name, byte[][] words, long nowMs) {
        byte[][] changed = words.clone();
        changed[0] = word(name.startsWith("h") ? "HPEXPIREAT" : "PEXPIREAT");
        changed[2] =
                time((name.contains("pexpire") ? "PX" : "EX") + (name.endsWith("at") ? "AT" : ""), words[2], nowMs);
        return changed;
    }

    private static byte[][] withOptions(byte[][] words, int from, long nowMs) {
        byte[][] changed = words.clone();
        for (int i = from; i + 1 < words.length; i++) {
            String option = StreamCommand.option(words[i]);
            if (option.equals("FIELDS")) {
                i += 1
                        + Math.toIntExact(number(words[i + 1]))
                                * (StreamCommand.option(words[0]).equals("HSETEX") ? 2 : 1);
            } else if (TIMES.contains(option)) {
                changed[i++] = word("PXAT");
                changed[i] = time(option, words[i], nowMs);
            } else if (CONDITIONS.contains(option)) {
                i++; // Any text.
            }
        }
        return changed;
    }

    private static byte[][] restore(byte[][] words, long nowMs) throws IOException {
        List<byte[]> changed = new ArrayList<>(Arrays.asList(words));
        changed.set(0, word("RESTORE"));
        changed.set(3, withShiftedFields(words[3]));
        if (number(words[2]) != 0) {
            boolean isDate = changed.stream().skip(4).anyMatch(option -> StreamCommand.option(option)
                    .equals("ABSTTL"));
            changed.set(2, time(isDate ? "PXAT" : "PX", words[2], nowMs));
            if (!isDate) {
                changed.add(4, word("ABSTTL"));
            }
        }
        return changed.toArray(byte[][]::new);
    }

    /** Redis has accepted the time, so nothing overflows. */
    private static byte[] time(String option, byte[] text, long nowMs) {
        long ms = number(text) * (option.startsWith("E") ? 1_000 : 1);
        return word(shifted(option.endsWith("AT") ? ms : nowMs + ms));
    }

    private static long number(byte[] text) {
        return Long.parseLong(new String(text, StandardCharsets.ISO_8859_1));
    }
}
