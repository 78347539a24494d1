package io.raftkv.resp;

import io.netty.buffer.Unpooled;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;

/**
 * A block of a {@link PackingList}: bulk strings in one array, as each protocol sends them.
 *
 * <p>Threads: any; immutable.
 */
final class PackedStrings extends AbstractList<RespValue> {
    private static final int FRAME_BYTES = "$\r\n\r\n".length();

    private final byte[] bytes;
    /** The offset of each string's header, and the end of the last string. */
    private final int[] starts;

    /** Fills an array of the exact size. With {@link RespEncoder}, its buffers and a search for the offsets would make a read slower. */
    PackedStrings(List<byte[]> strings) {
        starts = new int[strings.size() + 1];
        for (int i = 0; i < strings.size(); i++) {
            int length = strings.get(i).length;
            starts[i + 1] = starts[i] + FRAME_BYTES + digits(length) + length;
        }
        bytes = new byte[starts[strings.size()]];
        for (int i = 0; i < strings.size(); i++) {
            put(strings.get(i), starts[i], starts[i + 1]);
        }
    }

    private static int digits(int number) {
        return number < 10 ? 1 : 1 + digits(number / 10);
    }

    /** Writes from the end. */
    private void put(byte[] string, int from, int to) {
        int at = endLine(to) - string.length;
        System.arraycopy(string, 0, bytes, at, string.length);
        at = endLine(at);
        for (int rest = string.length; at > from + 1; rest /= 10) {
            bytes[--at] = (byte) ('0' + rest % 10);
        }
        bytes[from] = '$';
    }

    /** Writes a line break before an offset, and returns where it begins. */
    private int endLine(int end) {
        bytes[end - 2] = '\r';
        bytes[end - 1] = '\n';
        return end - 2;
    }

    @Override
    public int size() {
        return starts.length - 1;
    }

    /** Returns a copy. */
    @Override
    public RespValue get(int index) {
        int at = starts[index];
        while (bytes[at] != '\n') {
            at++;
        }
        return RespValue.bulk(Arrays.copyOfRange(bytes, at + 1, starts[index + 1] - 2));
    }

    void writeTo(RespEncoder out) {
        out.copy(Unpooled.wrappedBuffer(bytes));
    }
}
