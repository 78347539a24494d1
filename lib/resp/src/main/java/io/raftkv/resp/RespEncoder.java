package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Encodes values, replies and requests into one buffer. The buffer goes to {@code sink}, which owns it then, when it is
 * full or when {@link #drain} is called.
 *
 * <p>Threads: the connection's loop.
 */
final class RespEncoder {
    // Size at which a buffer is passed on. Buffers grow by doubling, and a full one should have no empty part.
    // So longer writes are divided here, and a short one still fits below the power of two.
    private static final int FULL_BUFFER_BYTES = 32 * 1024;
    private static final int FULL_BYTES = FULL_BUFFER_BYTES - 128;
    private static final int FIRST_BYTES = 1024;
    private static final int FIRST_HEAP_BYTES = 64;
    // From this size on, toBytes wraps a string. For a socket, Netty would copy it into a buffer of up to twice its
    // size.
    private static final int LARGE_BULK_BYTES = 16 * 1024;
    // A write into a buffer costs as much as several copies into an array. So the short items of an aggregate are
    // gathered first.
    private static final int GATHERED_BYTES_PER_ITEM = 32;
    private static final int MOST_GATHERED_ITEMS = 64;
    private static final int MAX_ARRAY_BYTES = Integer.MAX_VALUE - 8;
    private static final byte[] NO_BYTES = {};

    /** Begins {@link RespValue.Pairs} in the result of {@link #toBytes}. */
    static final char PAIRS = 'P';
    /** Begins a {@link RespValue.PairedMap} in the result of {@link #toBytes}. */
    static final char PAIRED_MAP = 'M';

    private static final byte[] OK = ascii("+OK\r\n");
    private static final byte[] NIL_2 = ascii("$-1\r\n");
    private static final byte[] NULL_ARRAY_2 = ascii("*-1\r\n");
    private static final byte[] NIL_3 = ascii("_\r\n");
    private static final byte[] CRLF = ascii("\r\n");

    private final IntFunction<ByteBuf> buffers;
    private final Consumer<ByteBuf> sink;
    private final int wrappedFromBytes;
    private final byte[] digits = new byte[24];
    private @Nullable ByteBuf buffer;

    /** Empty outside of an aggregate. Its first {@link #gatheredBytes} follow those of the buffer. */
    private byte[] gathered = NO_BYTES;

    private int gatheredBytes;
    private int protocol = 2;
    /** Whether a reader distinguishes all types, see {@link #toBytes}. */
    private boolean isExact;

    RespEncoder(ByteBufAllocator allocator, Consumer<ByteBuf> sink) {
        this(least -> allocator.ioBuffer(Math.max(least, FIRST_BYTES)), sink, Integer.MAX_VALUE);
    }

    private RespEncoder(IntFunction<ByteBuf> buffers, Consumer<ByteBuf> sink, int wrappedFromBytes) {
        this.buffers = buffers;
        this.sink = sink;
        this.wrappedFromBytes = wrappedFromBytes;
    }

    /**
     * Encodes one value for {@link ValueDecoder#ofBytes}: in RESP3, but with different bytes for the types that RESP3 does not
     * distinguish. So the value can still be sent to a RESP2 peer later.
     */
    static byte[] toBytes(RespValue value) {
        List<ByteBuf> parts = new ArrayList<>(1);
        encodeExactly(value, parts::add);
        int length = 0;
        for (ByteBuf part : parts) {
            length = Math.addExact(length, part.readableBytes());
        }
        byte[] whole = new byte[length];
        int at = 0;
        for (ByteBuf part : parts) {
            part.getBytes(part.readerIndex(), whole, at, part.readableBytes());
            at += part.readableBytes();
            part.release();
        }
        return whole;
    }

    /** Like {@link #toBytes}, with half of the memory and twice the time. Returns null if the bytes fit no array. */
    static byte @Nullable [] toBytesInTwoPasses(RespValue value) {
        long[] length = {0};
        encodeExactly(value, part -> {
            length[0] += part.readableBytes();
            part.release();
        });
        if (length[0] > MAX_ARRAY_BYTES) {
            return null;
        }
        ByteBuffer whole = ByteBuffer.allocate((int) length[0]);
        encodeExactly(value, part -> {
            whole.put(part.nioBuffer());
            part.release();
        });
        return whole.array();
    }

    private static void encodeExactly(RespValue value, Consumer<ByteBuf> parts) {
        RespEncoder encoder =
                new RespEncoder(least -> Unpooled.buffer(Math.max(least, FIRST_HEAP_BYTES)), parts, LARGE_BULK_BYTES);
        encoder.protocol(3);
        encoder.isExact = true;
        encoder.value(value);
        encoder.drain();
    }

    int protocol() {
        return protocol;
    }

    void protocol(int version) {
        protocol = version;
    }

    /** Passes the buffered bytes to the sink. Returns whether there were any. */
    boolean drain() {
        ByteBuf full = buffer;
        if (full == null) {
            return false;
        }
        buffer = null;
        sink.accept(full);
        return true;
    }

    /** Drops the buffered bytes. */
    void release() {
        if (buffer != null) {
            buffer.release();
            buffer = null;
        }
    }

    /** Returns the number of buffered bytes. */
    int bufferedBytes() {
        return buffer == null ? 0 : buffer.readableBytes();
    }

    /** Returns the memory of the buffer that has no content. The pool may have rounded its size up. */
    int spareBytes() {
        return buffer == null ? 0 : buffer.maxFastWritableBytes();
    }

    void ok() {
        if (OK.length <= gathered.length - gatheredBytes) {
            System.arraycopy(OK, 0, gathered, gatheredBytes, OK.length);
            gatheredBytes += OK.length;
        } else {
            out().writeBytes(OK);
        }
    }

    void nil() {
        out().writeBytes(protocol == 3 ? NIL_3 : NIL_2);
    }

    void simple(String text) {
        line('+', text);
    }

    void error(String message) {
        line('-', message);
    }

    void integer(long value) {
        number(':', value);
    }

    void bulk(byte[] bytes) {
        number('$', bytes.length);
        if (bytes.length + CRLF.length <= gathered.length - gatheredBytes) {
            System.arraycopy(bytes, 0, gathered, gatheredBytes, bytes.length);
            gatheredBytes += bytes.length;
            gathered[gatheredBytes++] = '\r';
            gathered[gatheredBytes++] = '\n';
            return;
        }
        writeGathered();
        if (bytes.length < wrappedFromBytes) {
            write(bytes, bytes.length);
        } else {
            drain();
            sink.accept(Unpooled.wrappedBuffer(bytes));
        }
        out().writeBytes(CRLF);
    }

    /** Writes a request as an array of bulk strings. */
    void request(byte[][] args) {
        number('*', args.length);
        for (byte[] arg : args) {
            bulk(arg);
        }
    }

    /** Writes any value. For a RESP2 peer, types of RESP3 are replaced, see {@link RespValue}. */
    @SuppressWarnings("ReferenceEquality") // Another OK has the same bytes.
    void value(RespValue value) {
        if (value instanceof RespValue.Bulk v) {
            bulk(v.bytes());
        } else if (value instanceof RespValue.Int v) {
            integer(v.value());
        } else if (value == RespValue.ok()) {
            ok();
        } else if (value instanceof RespValue.Simple v) {
            simple(v.text());
        } else if (value instanceof RespValue.Error v) {
            error(v.message());
        } else if (value instanceof RespValue.Null) {
            nil();
        } else if (value instanceof RespValue.Array v) {
            aggregate('*', v.items().size(), v.items());
        } else if (value instanceof RespValue.MapValue v) {
            int items = v.keysAndValues().size();
            aggregate(protocol == 3 ? '%' : '*', protocol == 3 ? items / 2 : items, v.keysAndValues());
        } else if (value instanceof RespValue.SetValue v) {
            aggregate(protocol == 3 ? '~' : '*', v.items().size(), v.items());
        } else if (value instanceof RespValue.Push v) {
            push(v);
        } else {
            rare(value);
        }
    }

    /** Writes a message. With protocol 2 it is an array, which only clients that have subscribed expect. */
    void message(RespValue.Push message) {
        aggregate(protocol == 3 ? '>' : '*', message.items().size(), message.items());
    }

    /** Writes the first byte of a message. */
    void messageBegins() {
        out().writeByte(protocol == 3 ? '>' : '*');
    }

    /** Copies encoded bytes, and leaves their buffer as it is. */
    void copy(ByteBuf encoded) {
        for (int at = encoded.readerIndex(); at < encoded.writerIndex(); ) {
            ByteBuf out = out();
            int part = Math.min(encoded.writerIndex() - at, FULL_BYTES - out.readableBytes());
            out.writeBytes(encoded, at, part);
            at += part;
        }
    }

    private void push(RespValue.Push push) {
        if (protocol != 3) {
            throw new IllegalStateException("a push needs protocol 3");
        }
        aggregate('>', push.items().size(), push.items());
    }

    private void pairs(RespValue.Pairs pairs) {
        if (protocol == 3 && !isExact) {
            arrayOfPairs(pairs.flat());
        } else {
            aggregate(isExact ? PAIRS : '*', pairs.flat().size(), pairs.flat());
        }
    }

    private void pairedMap(RespValue.PairedMap map) {
        List<RespValue> flat = map.keysAndValues();
        if (isExact) {
            aggregate(PAIRED_MAP, flat.size(), flat);
        } else if (protocol == 3) {
            aggregate('%', flat.size() / 2, flat);
        } else {
            arrayOfPairs(flat);
        }
    }

    private void arrayOfPairs(List<RespValue> flat) {
        number('*', flat.size() / 2);
        for (int i = 0; i < flat.size(); i += 2) {
            aggregate('*', 2, flat.subList(i, i + 2));
        }
    }

    private void rare(RespValue value) {
        if (value instanceof RespValue.Pairs v) {
            pairs(v);
        } else if (value instanceof RespValue.PairedMap v) {
            pairedMap(v);
        } else if (value instanceof RespValue.NullArray) {
            out().writeBytes(protocol == 3 && !isExact ? NIL_3 : NULL_ARRAY_2);
        } else if (value instanceof RespValue.Bool v) {
            if (protocol == 3) {
                line('#', v.value() ? "t" : "f");
            } else {
                integer(v.value() ? 1 : 0);
            }
        } else if (value instanceof RespValue.DoubleValue v) {
            // Sessions store the exact form, whose bytes must be equal in all releases.
            lineOrBulk(',', isExact ? NumberText.of(v.value()) : NumberText.shortest(v.value()));
        } else if (value instanceof RespValue.DecimalText v) {
            lineOrBulk(',', isExact ? v.text() : v.asText());
        } else if (value instanceof RespValue.BigNumber v) {
            lineOrBulk('(', v.value().toString());
        } else if (value instanceof RespValue.Verbatim v) {
            verbatim(v);
        } else {
            throw new IllegalArgumentException("no encoding for " + value.getClass());
        }
    }

    private void verbatim(RespValue.Verbatim value) {
        if (protocol == 3) {
            byte[] bytes = (value.format() + ":" + value.text()).getBytes(StandardCharsets.UTF_8);
            number('=', bytes.length);
            out().writeBytes(bytes).writeBytes(CRLF);
        } else {
            bulk(value.text().getBytes(StandardCharsets.UTF_8));
        }
    }

    private void lineOrBulk(char type, String text) {
        if (protocol == 3) {
            line(type, text);
        } else {
            bulk(text.getBytes(StandardCharsets.UTF_8));
        }
    }

    private void aggregate(char type, int size, List<RespValue> items) {
        byte[] outer = gathered;
        int room = GATHERED_BYTES_PER_ITEM * Math.min(items.size(), MOST_GATHERED_ITEMS);
        if (room > outer.length) {
            writeGathered();
            gathered = new byte[room];
        }
        try {
            number(type, size);
            if (items instanceof PackingList list) {
                list.writePacked(this);
            }
            for (int i = PackingList.packedCount(items); i < items.size(); i++) {
                value(items.get(i));
            }
        } finally {
            if (room > outer.length) {
                writeGathered();
                gathered = outer;
            }
        }
    }

    private void line(char type, String text) {
        ByteBuf out = out().writeByte(type);
        boolean broken = text.indexOf('\n') >= 0 || text.indexOf('\r') >= 0;
        out.writeCharSequence(broken ? text.replace('\r', ' ').replace('\n', ' ') : text, StandardCharsets.UTF_8);
        out.writeBytes(CRLF);
    }

    /**
     * Writes {@code type number CRLF}. Builds the digits from the end of an array, which the JIT compiles without
     * bounds checks.
     */
    private void number(char type, long value) {
        if (value >= 0 && value < 100 && gathered.length - gatheredBytes >= "$99\r\n".length()) {
            gatherSmall(type, (int) value);
            return;
        }
        int at = digits.length;
        digits[--at] = '\n';
        digits[--at] = '\r';
        long rest = value;
        do {
            digits[--at] = (byte) ('0' + Math.abs(rest % 10));
            rest /= 10;
        } while (rest != 0);
        if (value < 0) {
            digits[--at] = '-';
        }
        digits[--at] = (byte) type;
        int length = digits.length - at;
        if (length <= gathered.length - gatheredBytes) {
            System.arraycopy(digits, at, gathered, gatheredBytes, length);
            gatheredBytes += length;
        } else {
            out().writeBytes(digits, at, length);
        }
    }

    private void gatherSmall(char type, int value) {
        byte[] to = gathered;
        int at = gatheredBytes;
        to[at++] = (byte) type;
        if (value >= 10) {
            to[at++] = (byte) ('0' + value / 10);
        }
        to[at++] = (byte) ('0' + value % 10);
        to[at++] = '\r';
        to[at++] = '\n';
        gatheredBytes = at;
    }

    private void writeGathered() {
        if (gatheredBytes > 0) {
            write(gathered, gatheredBytes);
            gatheredBytes = 0;
        }
    }

    private void write(byte[] bytes, int length) {
        for (int at = 0; at < length; ) {
            ByteBuf out = buffer();
            int part = Math.min(length - at, FULL_BYTES - out.readableBytes());
            out.writeBytes(bytes, at, part);
            at += part;
        }
    }

    /** Returns the buffer, which has all earlier bytes. */
    private ByteBuf out() {
        writeGathered();
        return buffer();
    }

    private ByteBuf buffer() {
        ByteBuf out = buffer;
        if (out == null || out.readableBytes() >= FULL_BYTES) {
            // A full buffer is likely to have a full successor, which need not grow in steps.
            out = buffers.apply(drain() ? FULL_BUFFER_BYTES : 0);
            buffer = out;
        }
        return out;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
