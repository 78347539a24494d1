package io.raftkv.transfer;

import java.util.Arrays;
import java.util.BitSet;

/**
 * Reads the strings that PFADD makes. Equal ones can differ in their bytes: in the count that PFCOUNT has cached, and in how runs of registers
 * are encoded.
 *
 * <p>Threads: any; no state.
 */
final class HyperLogLogs {
    private static final byte[] MAGIC = {'H', 'Y', 'L', 'L'};
    private static final int HEAD_BYTES = 16;
    private static final int REGISTERS = 1 << 14;
    private static final int BITS = 6;

    private HyperLogLogs() {}

    /** Returns one byte for each register, or the string itself if it is no HyperLogLog. */
    static byte[] registersOr(byte[] text) {
        if (text.length <= HEAD_BYTES || !Arrays.equals(text, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            return text;
        }
        byte[] registers = new byte[REGISTERS];
        if (text[MAGIC.length] == 0 && text.length == HEAD_BYTES + REGISTERS * BITS / Byte.SIZE) {
            BitSet bits = BitSet.valueOf(Arrays.copyOfRange(text, HEAD_BYTES, text.length));
            bits.stream().forEach(bit -> registers[bit / BITS] |= (byte) (1 << bit % BITS));
            return registers;
        }
        int filled = 0;
        for (int at = HEAD_BYTES; at < text.length && filled <= REGISTERS; at++) {
            int first = text[at] & 0xff;
            if (first >= 0x80) { // 1, five bits for the value, two for the length.
                int end = filled + (first & 3) + 1;
                Arrays.fill(registers, filled, Math.min(end, REGISTERS), (byte) ((first >> 2 & 0x1f) + 1));
                filled = end;
            } else { // Zeros. Their length has 6 bits, or 14 behind 01.
                filled += 1 + (first >= 0x40 && ++at < text.length ? (first & 0x3f) << 8 | text[at] & 0xff : first);
            }
        }
        return text[MAGIC.length] == 1 && filled == REGISTERS ? registers : text;
    }
}
