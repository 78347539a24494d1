package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the replies of a server, in RESP2 or RESP3. Attributes are skipped. Streamed values are refused, because no
 * server sends them. Consumes as much input as possible, so what remains is less than one line.
 *
 * <p>Threads: the connection's loop.
 */
final class ValueDecoder {
    /**
     * The reply of a script has up to 100 levels, and a transaction or a pipeline adds some. Without a limit, a peer could make the
     * stack of open aggregates grow forever.
     */
    static final int MAX_DEPTH = 128;

    private static final int FIRST_ITEMS = 64;
    private static final char ATTRIBUTE = '|';

    private final RespLimits limits;
    private final BulkReader bulk = new BulkReader();
    private final Deque<Aggregate> open = new ArrayDeque<>();

    /** Type of the bulk string that is being read, or 0. */
    private char bulkType;

    /** Whether the bytes are those of {@link RespEncoder#toBytes}. */
    private final boolean isExact;

    private @Nullable Room room;
    private boolean waitsForRoom;
    /** Stands for the bulk string of which {@link #skippedBytes} are still to come. */
    private @Nullable RespValue refusal;

    private long skippedBytes;

    ValueDecoder(RespLimits limits) {
        this(limits, false);
    }

    private ValueDecoder(RespLimits limits, boolean isExact) {
        this.limits = limits;
        this.isExact = isExact;
    }

    /** Decodes exactly one value, see {@link RespValue#ofBytes}. */
    static RespValue ofBytes(byte[] bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        // No item and no line is longer than the bytes themselves.
        int limit = Math.max(1, bytes.length);
        try {
            RespValue value = new ValueDecoder(new RespLimits(limit, limit, limit), true).next(in);
            if (value == null || in.isReadable()) {
                throw new IllegalArgumentException("the bytes are not exactly one RESP value");
            }
            return value;
        } catch (ProtocolError e) {
            throw new IllegalArgumentException("the bytes are not a RESP value: " + e.getMessage());
        }
    }

    /** Decides whether a bulk string may be allocated. */
    interface Room {
        /** Reserves the memory, or continues to wait for it. Returns whether the string may be read now. */
        boolean take(long length, boolean isInMessage);

        /** Returns what stands for the last string that was not taken, or null if it must wait. */
        @Nullable
        RespValue refusal();
    }

    void reserveIn(Room newRoom) {
        room = newRoom;
    }

    /** Returns whether {@link #next} has left its input unread, and must be called again later. */
    boolean waitsForRoom() {
        return waitsForRoom;
    }

    /** An array, map, set, push message or attribute that is not complete yet. */
    private record Aggregate(char type, int size, List<RespValue> items) {
        boolean isComplete() {
            return items.size() == size;
        }
    }

    /**
     * Decodes the next value.
     *
     * @return null if more bytes are needed
     * @throws ProtocolError if the input is malformed or too large; the decoder must not be used any more
     */
    @Nullable
    RespValue next(ByteBuf in) {
        while (in.isReadable()) {
            int before = in.readerIndex();
            RespValue value = bulkType != 0 ? readBulk(in) : skippedBytes > 0 ? skipBulk(in) : readHeader(in);
            if (value != null) {
                value = close(value);
            } else if (in.readerIndex() == before) {
                return null;
            }
            if (value != null) {
                return value;
            }
        }
        return null;
    }

    /**
     * Adds a value to the innermost open aggregate. Closes the aggregates that are complete then. Returns the value if
     * it is complete at the top level.
     */
    private @Nullable RespValue close(RespValue complete) {
        RespValue value = complete;
        Aggregate innermost;
        while ((innermost = open.peek()) != null) {
            innermost.items.add(value);
            if (!innermost.isComplete()) {
                return null;
            }
            open.pop();
            if (innermost.type == ATTRIBUTE) {
                return null;
            }
            value = aggregate(innermost.type, innermost.items);
        }
        return value;
    }

    private @Nullable RespValue readHeader(ByteBuf in) {
        int start = in.readerIndex();
        char type = (char) in.getByte(start);
        in.readerIndex(start + 1);
        boolean isInternal = type == RespEncoder.PAIRS || type == RespEncoder.PAIRED_MAP;
        switch (isInternal && !isExact ? 0 : type) {
            case '$', '=', '!', '*', '%', '~', '>', ATTRIBUTE, RespEncoder.PAIRS, RespEncoder.PAIRED_MAP -> {
                long size = HeaderReader.number(in, "invalid length after '" + type + "'");
                if (size == HeaderReader.INCOMPLETE) {
                    in.readerIndex(start);
                    return null;
                }
                RespValue value =
                        type == '$' || type == '=' || type == '!' ? beginBulk(type, size) : beginAggregate(type, size);
                if (waitsForRoom) {
                    in.readerIndex(start);
                }
                return value;
            }
            case '+', '-', ':', '_', ',', '#', '(' -> {
                int length = HeaderReader.lineLength(in, limits.maxInlineBytes());
                if (length < 0) {
                    in.readerIndex(start);
                    return null;
                }
                String line =
                        in.readCharSequence(length, StandardCharsets.UTF_8).toString();
                in.skipBytes(2);
                RespValue value = line(type, line);
                // The exact form of a double has one text. Any other one has digits that must not be lost.
                return isExact
                                && value instanceof RespValue.DoubleValue number
                                && !NumberText.of(number.value()).equals(line)
                        ? new RespValue.DecimalText(line)
                        : value;
            }
            default -> throw new ProtocolError("unknown type, byte " + (int) type);
        }
    }

    private @Nullable RespValue beginBulk(char type, long size) {
        if (size == -1 && type == '$') {
            return RespValue.nil();
        }
        if (size < 0 || size > limits.maxBulkBytes()) {
            throw new ProtocolError("invalid bulk length " + size);
        }
        waitsForRoom = false;
        if (room == null || room.take(size, !open.isEmpty() && open.getLast().type == '>')) {
            bulk.begin((int) size);
            bulkType = type;
        } else {
            refusal = room.refusal();
            waitsForRoom = refusal == null;
            skippedBytes = waitsForRoom ? 0 : size + "\r\n".length();
        }
        return null;
    }

    private @Nullable RespValue skipBulk(ByteBuf in) {
        int count = (int) Math.min(skippedBytes, in.readableBytes());
        in.skipBytes(count);
        skippedBytes -= count;
        return skippedBytes == 0 ? refusal : null;
    }

    private @Nullable RespValue readBulk(ByteBuf in) {
        byte[] bytes = bulk.read(in);
        if (bytes == null) {
            return null;
        }
        char type = bulkType;
        bulkType = 0;
        if (type == '$') {
            return RespValue.bulk(bytes);
        }
        String text = new String(bytes, StandardCharsets.UTF_8);
        if (type == '!') {
            return RespValue.error(text);
        }
        if (text.length() < 4 || text.charAt(3) != ':') {
            throw new ProtocolError("verbatim text without a format");
        }
        return new RespValue.Verbatim(text.substring(0, 3), text.substring(4));
    }

    private @Nullable RespValue beginAggregate(char type, long size) {
        if (size == -1 && type == '*') {
            return isExact ? RespValue.nullArray() : RespValue.nil();
        }
        boolean pairs = type == '%' || type == ATTRIBUTE;
        if (size < 0 || (pairs ? size * 2 : size) > limits.maxArguments()) {
            throw new ProtocolError("invalid aggregate length " + size);
        }
        int items = (int) (pairs ? size * 2 : size);
        if (items == 0) {
            return type == ATTRIBUTE ? null : aggregate(type, List.of());
        }
        if (type == '>' && !open.isEmpty()) {
            throw new ProtocolError("a push message inside a value");
        }
        if (open.size() == MAX_DEPTH) {
            throw new ProtocolError("values nested deeper than " + MAX_DEPTH);
        }
        open.push(new Aggregate(type, items, new ArrayList<>(Math.min(items, FIRST_ITEMS))));
        return null;
    }

    static RespValue aggregate(char type, List<RespValue> items) {
        return switch (type) {
            case '*' -> new RespValue.Array(items);
            case '%' -> new RespValue.MapValue(items);
            case '~' -> new RespValue.SetValue(items);
            case '>' -> new RespValue.Push(items);
            case RespEncoder.PAIRS -> new RespValue.Pairs(items);
            case RespEncoder.PAIRED_MAP -> new RespValue.PairedMap(items);
            default -> throw new IllegalArgumentException("not an aggregate: " + type);
        };
    }

    private static RespValue line(char type, String line) {
        try {
            return switch (type) {
                case '+' -> RespValue.simple(line);
                case '-' -> RespValue.error(line);
                case ':' -> RespValue.integer(Long.parseLong(line));
                case ',' -> new RespValue.DoubleValue(parseDouble(line));
                case '(' -> new RespValue.BigNumber(new BigInteger(line));
                case '#' -> bool(line);
                case '_' -> empty(line);
                default -> throw new IllegalArgumentException("not a line: " + type);
            };
        } catch (NumberFormatException e) {
            throw new ProtocolError("invalid number after '" + type + "'");
        }
    }

    private static double parseDouble(String line) {
        return switch (line) {
            case "inf", "+inf" -> Double.POSITIVE_INFINITY;
            case "-inf" -> Double.NEGATIVE_INFINITY;
            case "nan", "-nan" -> Double.NaN;
            default -> Double.parseDouble(line);
        };
    }

    private static RespValue bool(String line) {
        if (line.equals("t") || line.equals("f")) {
            return new RespValue.Bool(line.equals("t"));
        }
        throw new ProtocolError("invalid boolean");
    }

    private static RespValue empty(String line) {
        if (line.isEmpty()) {
            return RespValue.nil();
        }
        throw new ProtocolError("invalid null");
    }
}
