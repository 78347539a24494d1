package io.raftkv.transfer;

import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbStream;
import io.raftkv.rdb.RdbValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.LongUnaryOperator;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Sums up one value. The sum depends neither on the encoding, nor on the parts, nor on the order of the members of hashes and sets. It finds
 * accidents; a forger could find two values with the same sum.
 *
 * <p>Of a stream, it contains the entries, the last id, the groups, the consumers and the pending entries. It leaves out the counters and the
 * times of consumers, in which a replica of Redis differs from its primary too.
 *
 * <p>Threads: one.
 */
final class ValueDigest {
    /** Fields may expire while both sides are read. So there are sums of those that outlive 4 s, 8 s, 16 s and so on. */
    private static final int HORIZONS = 16;

    private static final long FIRST_HORIZON_MS = 4_000;
    private static final long[] NO_SUMS = {};

    private final CRC32 high = new CRC32();
    private final CRC32C low = new CRC32C();
    private final LongUnaryOperator deadlines;

    private final long begunMs;
    private long[] laterSums = NO_SUMS;
    private char type;
    private long sum;
    private long count;
    private long expiringSum;
    private long firstDeadlineMs = RdbRecord.NO_DEADLINE;
    // The next part of a stream repeats the last group and consumer.
    private byte @Nullable [] lastGroup;
    private byte @Nullable [] lastConsumer;

    /**
     * What is compared.
     *
     * @param sum of everything except the fields that have a deadline; 0 if there is nothing else
     * @param expiringSum of the fields that have a deadline
     * @param firstDeadlineMs the earliest one of these
     * @param laterSums for each horizon, of the fields whose deadline lies behind it; empty if no field has a deadline
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Result(char type, long sum, long expiringSum, long firstDeadlineMs, long[] laterSums) {
        /** A result without fields that expire. */
        Result(char type, long sum) {
            this(type, sum, 0, RdbRecord.NO_DEADLINE, NO_SUMS);
        }

        /** Returns the sum of the fields that are certain to outlive so many ms since the beginning. */
        long sumAfter(long elapsedMs) {
            for (int i = 0; i < laterSums.length; i++) {
                if (FIRST_HORIZON_MS << i >= elapsedMs) {
                    return laterSums[i];
                }
            }
            return 0;
        }
    }

    /** For a value that is compared with no other. */
    ValueDigest() {
        this(LongUnaryOperator.identity(), 0);
    }

    /**
     * @param deadlines changes those of fields
     * @param begunMs when the comparison began
     */
    ValueDigest(LongUnaryOperator deadlines, long begunMs) {
        this.begunMs = begunMs;
        this.deadlines = deadlines;
    }

    /** Returns the sum of a text that is no value. */
    static Result ofText(byte[] text) {
        ValueDigest digest = new ValueDigest();
        digest.add(new RdbValue.Text(text), true);
        return digest.result();
    }

    Result result() {
        return new Result(type, sum, expiringSum, firstDeadlineMs, laterSums);
    }

    /** @throws NumberFormatException if a score is no number */
    void add(RdbValue part, boolean isLast) {
        if (part instanceof RdbValue.Text text) {
            type = 't';
            byte[] bytes = isLast && count == 0 ? HyperLogLogs.registersOr(text.bytes()) : text.bytes();
            high.update(bytes);
            low.update(bytes);
            count += bytes.length;
            sum = mix(checksums(), count + 1);
        } else if (part instanceof RdbValue.Elements list) {
            type = 'l';
            list.elements().forEach(element -> sum += mix(hash(element), ++count));
        } else if (part instanceof RdbValue.Members set) {
            type = 's';
            set.members().forEach(member -> sum += hash(member));
        } else if (part instanceof RdbValue.Scores scores) {
            type = 'z';
            scores.members()
                    .forEach(member -> sum += mix(hash(member.member()), Double.doubleToLongBits(score(member))));
        } else if (part instanceof RdbValue.Fields fields) {
            type = 'h';
            add(fields);
        } else if (part instanceof RdbValue.Stream stream) {
            type = 'x';
            add(stream.stream(), isLast);
        }
    }

    private static double score(RdbValue.Scored member) {
        byte[] text = member.text();
        double score = text == null
                ? member.score()
                : Double.parseDouble(new String(text, StandardCharsets.ISO_8859_1).replace("inf", "Infinity"));
        if (Double.isNaN(score)) {
            throw new NumberFormatException("a score is NaN");
        }
        return score + 0.0; // Redis does not keep the sign of zero in each encoding.
    }

    private void add(RdbValue.Fields fields) {
        for (int i = 0; i < fields.size(); i++) {
            long field = mix(hash(fields.name(i)), hash(fields.value(i)));
            long deadlineMs = deadlines.applyAsLong(fields.deadlineMs(i));
            if (deadlineMs == RdbRecord.NO_DEADLINE) {
                sum += field;
            } else {
                expiringSum += mix(field, deadlineMs);
                firstDeadlineMs = Math.min(firstDeadlineMs, deadlineMs);
                laterSums = laterSums.length == 0 ? new long[HORIZONS] : laterSums;
                for (int horizon = 0;
                        horizon < HORIZONS && deadlineMs - begunMs > FIRST_HORIZON_MS << horizon;
                        horizon++) {
                    laterSums[horizon] += mix(field, deadlineMs);
                }
            }
        }
    }

    private void add(RdbStream stream, boolean isLast) {
        for (RdbStream.Entry entry : stream.entries()) {
            long hash = mix(1, entry.id());
            for (byte[] text : entry.fields()) {
                hash = mix(hash, hash(text));
            }
            sum += hash;
        }
        stream.groups().forEach(this::add);
        sum += isLast ? mix(2, stream.lastId()) : 0;
    }

    private void add(RdbStream.Group group) {
        long name = hash(group.name());
        if (!Arrays.equals(group.name(), lastGroup)) {
            sum += mix(mix(name, 3), group.lastId());
            lastGroup = group.name();
            lastConsumer = null;
        }
        for (RdbStream.Pending pending : group.pending().values()) {
            sum += mix(mix(mix(mix(name, 4), pending.id()), pending.deliveredMs()), pending.deliveries());
        }
        for (RdbStream.Consumer consumer : group.consumers()) {
            long owner = mix(name, hash(consumer.name()));
            sum += Arrays.equals(consumer.name(), lastConsumer) ? 0 : owner;
            lastConsumer = consumer.name();
            consumer.pending().forEach(id -> sum += mix(owner, id));
        }
    }

    private long hash(byte[] bytes) {
        high.reset();
        low.reset();
        high.update(bytes);
        low.update(bytes);
        return mix(checksums(), bytes.length);
    }

    private long checksums() {
        return high.getValue() << Integer.SIZE | low.getValue();
    }

    private static long mix(long first, RdbStream.Id id) {
        return mix(mix(first, id.ms()), id.sequence());
    }

    /** Checksums are linear. Without this step, sums would miss an exchange of bytes between members. */
    private static long mix(long first, long second) {
        return scramble(scramble(first) + second);
    }

    private static long scramble(long value) {
        long mixed = (value + 1) * 0x9E3779B97F4A7C15L;
        mixed = (mixed ^ mixed >>> 32) * 0x9E3779B97F4A7C15L;
        return mixed ^ mixed >>> 29;
    }
}
