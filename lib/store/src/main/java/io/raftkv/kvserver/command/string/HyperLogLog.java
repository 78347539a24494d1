package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.CommandException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how many different elements were added. The hash of an element selects one of 16,384 registers. The register keeps the largest
 * number of zeros with which the rest of such a hash has ended, plus 1. The estimate is that of Otmar Ertl, "New cardinality estimation
 * algorithms for HyperLogLog sketches" (arXiv:1702.01284).
 *
 * <p>The bytes are those of Redis:
 *
 * <pre>
 * "HYLL" | u8 encoding | 3 zeros | u64 last estimate, little-endian; the highest bit is set if it is out of date | registers
 * </pre>
 *
 * <p>The dense encoding (0) has 6 bits for each register, the lowest ones first. The sparse encoding (1) has runs of equal registers:
 *
 * <pre>
 * 00nnnnnn             n + 1 registers are 0
 * 01nnnnnn nnnnnnnn    n + 1 registers are 0
 * 1vvvvvnn             n + 1 registers are v + 1
 * </pre>
 *
 * <p>Threads: one.
 */
final class HyperLogLog {
    static final int HEADER_BYTES = 16;
    static final int DENSE_BYTES = HEADER_BYTES + 12_288;
    static final int ESTIMATE_AT = 8;
    static final int REGISTER_BITS = 6;
    static final int REGISTER_MASK = (1 << REGISTER_BITS) - 1;

    private static final int INDEX_BITS = 14;
    private static final int REGISTERS = 1 << INDEX_BITS;
    /** The highest value of a register. Damaged strings may contain higher ones, which do not count. */
    private static final int MAX_VALUE = Long.SIZE - INDEX_BITS + 1;

    /** Longer strings get the dense encoding, as by default in Redis. */
    private static final int MAX_SPARSE_BYTES = 3_000;

    private static final int MAX_SPARSE_VALUE = 32;
    private static final int MAX_SPARSE_RUN = 4;
    private static final int MAX_SHORT_RUN = 64;

    /** 0.5 / ln(2) */
    private static final double ALPHA = 0.7213475204444817;

    /** The highest bit of each byte. */
    private static final long HIGHEST_BITS = 0x8080808080808080L;

    private static final long FACTOR = 0xc6a4a7935bd1e995L;
    private static final long SEED = 0xadc83b19L;
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final byte[] ZEROS = new byte[REGISTERS];

    private static final int MAX_WEIGHED_VALUE = 34;
    private static final int ZEROS_AT = 48;

    /**
     * The weight of each pair of registers. Its high bits count zeros, and its low bits have 2<sup>-value</sup> as a fixed-point number. So a
     * sum is exact, like that of {@link #estimate(int[])}. The weight is negative if a value is too high for this, which takes billions of elements.
     */
    private static final long[] WEIGHTS = IntStream.range(0, 1 << 2 * REGISTER_BITS)
            .mapToLong(pair -> weight(pair & REGISTER_MASK) + weight(pair >>> REGISTER_BITS))
            .toArray();

    private final byte[] registers = new byte[REGISTERS];
    private boolean isDense;

    /** Returns whether a string with this length and these first bytes can be a HyperLogLog. */
    static boolean isValid(byte[] header, long length) {
        return header[0] == 'H'
                && header[1] == 'Y'
                && header[2] == 'L'
                && header[3] == 'L'
                && (header[4] == 1 || isDense(header) && length == DENSE_BYTES);
    }

    static boolean isDense(byte[] header) {
        return header[4] == 0;
    }

    /** Returns the last estimate, or a negative number if it is out of date. */
    static long lastEstimate(byte[] header) {
        return (long) LONGS.get(header, ESTIMATE_AT);
    }

    /** Returns the hash of an element: MurmurHash64A by Austin Appleby. */
    static long hash(byte[] element) {
        long hash = SEED ^ element.length * FACTOR;
        int at = 0;
        for (; at + Long.BYTES <= element.length; at += Long.BYTES) {
            hash = (hash ^ mix((long) LONGS.get(element, at) * FACTOR) * FACTOR) * FACTOR;
        }
        if (at < element.length) {
            long rest = 0;
            for (int i = element.length - 1; i >= at; i--) {
                rest = rest << Byte.SIZE | element[i] & 0xff;
            }
            hash = (hash ^ rest) * FACTOR;
        }
        return mix(mix(hash) * FACTOR);
    }

    private static long mix(long value) {
        return value ^ value >>> 47;
    }

    /** Returns the register that the hash selects. */
    static int register(long hash) {
        return (int) hash & REGISTERS - 1;
    }

    /** Returns the value that the register must have at least. */
    static int value(long hash) {
        return Math.min(Long.numberOfTrailingZeros(hash >>> INDEX_BITS) + 1, MAX_VALUE);
    }

    /** Adds an element. Returns whether a register has changed. */
    boolean add(byte[] element) {
        long hash = hash(element);
        return raise(register(hash), value(hash));
    }

    private boolean raise(int register, int value) {
        if (registers[register] >= value) {
            return false;
        }
        registers[register] = (byte) value;
        return true;
    }

    /**
     * Adds the elements of another HyperLogLog. {@link #isValid} holds for its bytes.
     *
     * @throws CommandException if the registers are damaged
     */
    void merge(byte[] bytes) throws CommandException {
        if (isDense(bytes)) {
            isDense = true;
            mergeDense(bytes);
        } else {
            forEachRun(bytes, (first, run, value) -> {
                for (int i = first; i < first + run; i++) {
                    raise(i, value);
                }
            });
        }
    }

    /** Merges eight registers at a time. They have six bytes, which are read as the end of a word. */
    private void mergeDense(byte[] bytes) {
        for (int i = 0, at = HEADER_BYTES - 2; i < REGISTERS; i += Long.BYTES, at += REGISTER_BITS) {
            long other = spread((long) LONGS.get(bytes, at) >>> 2 * Byte.SIZE);
            long own = (long) LONGS.get(registers, i);
            long isOwnEnough = ((own | HIGHEST_BITS) - other) & HIGHEST_BITS;
            long kept = isOwnEnough - (isOwnEnough >>> 7);
            LONGS.set(registers, i, (own & kept) | (other & ~kept));
        }
    }

    /** Moves each of eight registers into a byte of its own. */
    private static long spread(long packed) {
        long fours = (packed & 0xffffffL) | (packed >>> 24 << 32);
        long twos = (fours & 0x00000fff00000fffL) | (fours & 0x00fff00000fff000L) << 4;
        return (twos & 0x003f003f003f003fL) | (twos & 0x0fc00fc00fc00fc0L) << 2;
    }

    /** Reverts {@link #spread}. */
    private static long pack(long eight) {
        long twos = (eight & 0x003f003f003f003fL) | (eight & 0x3f003f003f003f00L) >>> 2;
        long fours = (twos & 0x00000fff00000fffL) | (twos & 0x0fff00000fff0000L) >>> 4;
        return (fours & 0xffffffL) | (fours >>> 32 << 24);
    }

    /** Returns whether an element leaves bytes with the sparse encoding as they are. */
    static boolean sparseCovers(byte[] bytes, byte[] element) throws CommandException {
        long hash = hash(element);
        int register = register(hash);
        int[] present = {0};
        forEachRun(bytes, (first, run, value) -> present[0] |= first <= register && register < first + run ? value : 0);
        return present[0] >= value(hash);
    }

    /** Receives neighbouring registers that have the same value. */
    @FunctionalInterface
    private interface RunVisitor {
        void visit(int first, int run, int value);
    }

    /** Visits the registers of the sparse encoding that are not 0. */
    private static void forEachRun(byte[] bytes, RunVisitor visitor) throws CommandException {
        int i = 0;
        for (int at = HEADER_BYTES; at < bytes.length; at++) {
            int first = bytes[at] & 0xff;
            int value = 0;
            int run = first + 1;
            if (first >= 0x80) {
                value = (first >> 2 & 0x1f) + 1;
                run = (first & 3) + 1;
            } else if (first >= 0x40) {
                at++;
                run = at == bytes.length ? REGISTERS + 1 : ((first & 0x3f) << Byte.SIZE | bytes[at] & 0xff) + 1;
            }
            if (run > REGISTERS - i) {
                throw damaged();
            }
            if (value > 0) {
                visitor.visit(i, run, value);
            }
            i += run;
        }
        if (i < REGISTERS) {
            throw damaged();
        }
    }

    private static CommandException damaged() {
        return new CommandException("INVALIDOBJ Corrupted HLL object detected");
    }

    /** Returns the bytes with an estimate that is out of date. They are dense if merged ones were. */
    byte[] toBytes() {
        byte[] sparse = isDense ? null : sparse();
        return sparse == null ? dense() : sparse;
    }

    private static void writeHeader(byte[] bytes, int encoding) {
        bytes[0] = 'H';
        bytes[1] = 'Y';
        bytes[2] = 'L';
        bytes[3] = 'L';
        bytes[4] = (byte) encoding;
        LONGS.set(bytes, ESTIMATE_AT, Long.MIN_VALUE);
    }

    private byte[] dense() {
        byte[] bytes = new byte[DENSE_BYTES];
        // Each word begins with two bytes that a later word, or the header, overwrites.
        for (int i = REGISTERS - Long.BYTES, at = DENSE_BYTES - Long.BYTES;
                i >= 0;
                i -= Long.BYTES, at -= REGISTER_BITS) {
            LONGS.set(bytes, at, pack((long) LONGS.get(registers, i)) << 2 * Byte.SIZE);
        }
        writeHeader(bytes, 0);
        return bytes;
    }

    /** Returns null if the sparse encoding cannot express a register, or is too long. */
    private byte @Nullable [] sparse() {
        byte[] bytes = new byte[MAX_SPARSE_BYTES + 1];
        writeHeader(bytes, 1);
        int at = HEADER_BYTES;
        for (int i = 0; i < REGISTERS; ) {
            int value = registers[i];
            int run = value == 0 ? zerosFrom(i) : runFrom(i);
            if (value > MAX_SPARSE_VALUE || at >= MAX_SPARSE_BYTES) {
                return null;
            }
            if (value > 0) {
                bytes[at++] = (byte) (0x80 | value - 1 << 2 | run - 1);
            } else if (run <= MAX_SHORT_RUN) {
                bytes[at++] = (byte) (run - 1);
            } else {
                bytes[at++] = (byte) (0x40 | run - 1 >> Byte.SIZE);
                bytes[at++] = (byte) (run - 1);
            }
            i += run;
        }
        return at > MAX_SPARSE_BYTES ? null : Arrays.copyOf(bytes, at);
    }

    private int zerosFrom(int first) {
        int length = REGISTERS - first;
        int zeros = Arrays.mismatch(registers, first, REGISTERS, ZEROS, 0, length);
        return zeros < 0 ? length : zeros;
    }

    private int runFrom(int first) {
        int end = first + 1;
        while (end < REGISTERS && end < first + MAX_SPARSE_RUN && registers[end] == registers[first]) {
            end++;
        }
        return end - first;
    }

    /** Returns the estimated number of different elements. */
    long estimate() {
        return estimateDense(dense());
    }

    /** Returns the estimate for bytes with the sparse encoding. Takes no time for registers that are 0. */
    static long estimateSparse(byte[] bytes) throws CommandException {
        int[] counts = new int[REGISTER_MASK + 1];
        counts[0] = REGISTERS;
        forEachRun(bytes, (first, run, value) -> {
            counts[0] -= run;
            counts[value] += run;
        });
        return estimate(counts);
    }

    /** Returns the estimate for bytes with the dense encoding. Sums up two registers at a time, see {@link #WEIGHTS}. */
    static long estimateDense(byte[] bytes) {
        long sum = 0;
        long any = 0;
        for (int at = HEADER_BYTES - 2; at <= DENSE_BYTES - Long.BYTES; at += REGISTER_BITS) {
            long eight = (long) LONGS.get(bytes, at);
            long weight = weightAt(eight, 16) + weightAt(eight, 28) + weightAt(eight, 40) + weightAt(eight, 52);
            sum += weight;
            any |= weight;
        }
        if (any < 0) {
            return estimate(countValues(bytes));
        }
        return estimate(sum >>> ZEROS_AT, Math.scalb((double) (sum & (1L << ZEROS_AT) - 1), -MAX_WEIGHED_VALUE));
    }

    private static long weightAt(long registers, int bit) {
        return WEIGHTS[(int) (registers >>> bit) & WEIGHTS.length - 1];
    }

    private static long weight(int value) {
        return value == 0 ? 1L << ZEROS_AT : value <= MAX_WEIGHED_VALUE ? 1L << MAX_WEIGHED_VALUE - value : -1L << 56;
    }

    /** Returns the number of registers with each value, in bytes with the dense encoding. */
    private static int[] countValues(byte[] bytes) {
        HyperLogLog all = new HyperLogLog();
        all.mergeDense(bytes);
        int[] counts = new int[REGISTER_MASK + 1];
        for (byte value : all.registers) {
            counts[value]++;
        }
        return counts;
    }

    /** @param counts the number of registers with each value */
    static long estimate(int[] counts) {
        double all = REGISTERS;
        double sum = all * tau((all - counts[MAX_VALUE]) / all);
        for (int value = MAX_VALUE - 1; value > 0; value--) {
            sum = (sum + counts[value]) / 2;
        }
        return estimate(counts[0], sum);
    }

    /** @param others the sum of 2<sup>-value</sup> over the registers that are not 0 */
    private static long estimate(long zeros, double others) {
        double all = REGISTERS;
        return Math.round(ALPHA * all * all / (others + all * sigma(zeros / all)));
    }

    /** The function σ of the paper, which corrects the estimate for registers that are 0. */
    private static double sigma(double part) {
        if (part == 1) {
            return Double.POSITIVE_INFINITY;
        }
        double power = part;
        double factor = 1;
        double sum = part;
        double before;
        do {
            power *= power;
            before = sum;
            sum += power * factor;
            factor += factor;
        } while (sum != before);
        return sum;
    }

    /** The function τ of the paper, which corrects the estimate for registers with the highest value. */
    private static double tau(double part) {
        if (part == 0 || part == 1) {
            return 0;
        }
        double root = part;
        double factor = 1;
        double sum = 1 - part;
        double before;
        do {
            root = Math.sqrt(root);
            before = sum;
            factor /= 2;
            sum -= (1 - root) * (1 - root) * factor;
        } while (sum != before);
        return sum / 3;
    }
}
