package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.raftkv.ledger.Claim;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decodes requests: arrays of bulk strings, or inline commands. Consumes as much input as possible, so what remains is
 * less than one line. Error texts are those of Redis where Redis has one.
 *
 * <p>Threads: the connection's loop.
 */
final class RequestDecoder {
    private enum State {
        START,
        ARGUMENT_COUNT,
        ARGUMENT_LENGTH,
        WAITING_FOR_MEMORY,
        ARGUMENT_BYTES,
        SKIPPED_BYTES
    }

    /** Returned for a request that exceeds the limits. Its bytes have been skipped, and the next request can follow. */
    static final byte[][] TOO_LARGE = {};
    /** The same, for a request for which the heap has no room. */
    static final byte[][] NO_MEMORY = {};

    private static final byte[][] NO_ARGUMENTS = {};

    /** The largest bulk string of Redis by default. A larger one is taken for a protocol error. */
    private static final long MAX_BULK_BYTES = 512L * 1024 * 1024;

    // The array grows with the received arguments, so that a request that announces a million costs nothing in
    // advance.
    private static final int FIRST_ARGUMENTS = 64;

    /** Requests up to this size need no reservation in the server's budget. */
    private static final int SMALL_BYTES = 64 * 1024;
    /** A request takes this heap at once if more arguments follow. Small requests that took it in steps would wait for each other. */
    private static final long SMALL_HEAP_BYTES = RequestHeap.of(SMALL_BYTES, 1024);
    /** A request with less heap takes it without asking. So commands such as PING and DEL never wait for memory. */
    private static final int UNASKED_HEAP_BYTES = 16 * 1024;

    /** What is kept of a request without memory. */
    private static final int HEAD_ARGUMENTS = 8;

    private static final int HEAD_ARGUMENT_BYTES = 512;

    /** The most arguments of a client that has not authenticated, as in Redis. */
    private static final int MAX_ARGUMENTS_OF_STRANGER = 10;

    private static final int MAX_BULK_BYTES_OF_STRANGER = 16 * 1024;

    private final RespLimits limits;
    private final LongPredicate memory;
    private final LongFunction<Claim.Outcome> heap;
    private final BooleanSupplier isStranger;
    private final BulkReader bulk = new BulkReader();
    private State state = State.START;
    private byte[][] arguments = NO_ARGUMENTS;
    private int announced;
    private int complete;
    /** The size of the request so far, see {@link RespLimits#sizeOf}. Above the limit, the arguments are dropped. */
    private long bytes;

    private long skip;
    private int bulkBytes;
    /** The size up to which the request needs no further reservation. */
    private long admitted;
    /** The same, for the heap of all its copies. */
    private long admittedHeap;
    /** The heap that the request was refused, or 0; and its first arguments. */
    private long refusedHeap;

    private byte[][] refusedHead = NO_ARGUMENTS;

    private int lastRequestBytes;

    /** Creates the decoder of a server without users. */
    RequestDecoder(RespLimits limits, LongPredicate memory) {
        this(limits, memory, () -> false);
    }

    /** Creates a decoder whose requests always have room in the heap. */
    RequestDecoder(RespLimits limits, LongPredicate memory, BooleanSupplier isStranger) {
        this(limits, memory, bytes -> Claim.Outcome.GRANTED, isStranger);
    }

    /**
     * @param memory reserves memory for a large request and returns whether there was room. The argument is the
     *     request's size or, if that is not known yet, an upper limit. A request that outgrows {@link
     *     OutputBudget#USUAL_REQUEST_BYTES} asks a second time. The decoder reads no further until it returns true
     * @param heap takes heap for the request, so that it has as much as the argument in all
     * @param isStranger whether the client must authenticate. Then only short requests are allowed
     */
    RequestDecoder(
            RespLimits limits, LongPredicate memory, LongFunction<Claim.Outcome> heap, BooleanSupplier isStranger) {
        this.limits = limits;
        this.heap = heap;
        this.memory = memory;
        this.isStranger = isStranger;
    }

    /**
     * Decodes the next request.
     *
     * @return its arguments, at least one; {@link #TOO_LARGE}; {@link #NO_MEMORY}; or null if more bytes are needed
     * @throws ProtocolError if the input is malformed or too large; the decoder must not be used any more
     */
    byte @Nullable [][] next(ByteBuf in) {
        if (state == State.WAITING_FOR_MEMORY) {
            askForMemory(); // Also without new input, because reading is paused while the request waits.
        }
        while (in.isReadable()) {
            switch (state) {
                case START -> {
                    if (in.getByte(in.readerIndex()) == '*') {
                        in.skipBytes(1);
                        state = State.ARGUMENT_COUNT;
                    } else {
                        byte[][] inline = InlineRequest.read(in, limits);
                        if (inline == null || inline.length > 0) {
                            lastRequestBytes = inline == null ? 0 : sum(inline);
                            return inline;
                        }
                    }
                }
                case ARGUMENT_COUNT -> {
                    if (!readCount(in)) {
                        return null;
                    }
                }
                case ARGUMENT_LENGTH -> {
                    if (!readLength(in)) {
                        return null;
                    } else if (complete == announced) {
                        return finish();
                    }
                }
                case WAITING_FOR_MEMORY -> {
                    return null;
                }
                case ARGUMENT_BYTES -> {
                    byte[] argument = bulk.read(in);
                    if (argument == null) {
                        return null;
                    }
                    add(argument);
                    state = State.ARGUMENT_LENGTH;
                    if (complete == announced) {
                        return finish();
                    }
                }
                case SKIPPED_BYTES -> {
                    int count = (int) Math.min(skip, in.readableBytes());
                    in.skipBytes(count);
                    skip -= count;
                    if (skip == 0) {
                        state = State.ARGUMENT_LENGTH;
                        if (++complete == announced) {
                            state = State.START;
                            return bytes > limits.maxBulkBytes() ? TOO_LARGE : NO_MEMORY;
                        }
                    }
                }
            }
        }
        return null;
    }

    /** Lets an incomplete request end as {@link #NO_MEMORY}, if it holds much heap. Returns whether it did. */
    boolean skipLargeRequest() {
        if (arguments.length == 0 || admittedHeap <= SMALL_HEAP_BYTES) {
            return false;
        }
        State before = state;
        refusedHeap = admittedHeap;
        skipArgument();
        if (before == State.ARGUMENT_BYTES) {
            skip -= bulk.drop();
        } else if (before == State.ARGUMENT_LENGTH) {
            state = before;
        }
        return true;
    }

    /** Returns whether the request waits for memory. */
    boolean isWaiting() {
        return state == State.WAITING_FOR_MEMORY;
    }

    /** Returns whether the request waits for memory, for an argument that is longer than this input. */
    boolean waitsForMoreThan(long inputBytes) {
        return isWaiting() && bulkBytes + 2L > inputBytes;
    }

    /** Describes the last {@link #TOO_LARGE} request for the error reply. */
    String lastExcess() {
        return "request of " + bytes + " bytes is larger than the limit of " + limits.maxBulkBytes()
                + " bytes; send fewer or smaller values at once";
    }

    /** Returns whether the rest of the request is skipped. Then it needs no memory any more. */
    boolean isSkipping() {
        return arguments == NO_ARGUMENTS && (state == State.SKIPPED_BYTES || state == State.ARGUMENT_LENGTH);
    }

    /** Returns the heap that the last {@link #NO_MEMORY} request needed. */
    long refusedHeap() {
        return refusedHeap;
    }

    /** Returns the short arguments with which the last skipped request began. */
    byte[][] refusedHead() {
        return refusedHead;
    }

    /** Returns the total size of the last request's arguments. */
    int lastRequestBytes() {
        return lastRequestBytes;
    }

    /** Returns the length of the allocated argument array. */
    int capacity() {
        return arguments.length;
    }

    private boolean readCount(ByteBuf in) {
        long count = HeaderReader.number(in, "invalid multibulk length");
        if (count == HeaderReader.INCOMPLETE) {
            return false;
        }
        if (count > limits.maxArguments()) {
            throw new ProtocolError("invalid multibulk length");
        } else if (count > MAX_ARGUMENTS_OF_STRANGER && isStranger.getAsBoolean()) {
            throw new ProtocolError("unauthenticated multibulk length");
        }
        if (count <= 0) {
            state = State.START; // As in Redis, this is not a request and gets no reply.
            return true;
        }
        announced = (int) count;
        arguments = new byte[Math.min(announced, FIRST_ARGUMENTS)][];
        complete = 0;
        bytes = RespLimits.sizeOf(0, announced);
        admitted = SMALL_BYTES;
        admittedHeap = UNASKED_HEAP_BYTES;
        refusedHeap = 0;
        state = State.ARGUMENT_LENGTH;
        return true;
    }

    private boolean readLength(ByteBuf in) {
        int start = in.readerIndex();
        byte type = in.getByte(start);
        if (type != '$') {
            throw new ProtocolError("expected '$', got '" + printable(type) + "'");
        }
        in.readerIndex(start + 1);
        long length = HeaderReader.number(in, "invalid bulk length");
        if (length == HeaderReader.INCOMPLETE) {
            in.readerIndex(start);
            return false;
        }
        if (length < 0 || length > MAX_BULK_BYTES) {
            throw new ProtocolError("invalid bulk length");
        }
        bytes += length;
        // Memory for large requests belongs to clients who have authenticated.
        if ((length > MAX_BULK_BYTES_OF_STRANGER || bytes > SMALL_BYTES) && isStranger.getAsBoolean()) {
            throw new ProtocolError("unauthenticated bulk length");
        }
        bulkBytes = (int) length;
        if (bytes > limits.maxBulkBytes() || refusedHeap > 0) {
            skipArgument();
        } else if (bytes > admitted || heapBytes() > admittedHeap) {
            askForMemory();
        } else if (in.readableBytes() >= length + 2) {
            add(BulkReader.whole(in, bulkBytes)); // Most arguments arrive whole, and need no state in between.
        } else {
            bulk.begin((int) length);
            state = State.ARGUMENT_BYTES;
        }
        return true;
    }

    private void skipArgument() {
        if (arguments.length > 0) {
            refusedHead = Arrays.stream(arguments, 0, Math.min(complete, HEAD_ARGUMENTS))
                    .takeWhile(argument -> argument.length <= HEAD_ARGUMENT_BYTES)
                    .toArray(byte[][]::new);
        }
        arguments = NO_ARGUMENTS;
        skip = bulkBytes + 2L; // Includes the CRLF.
        state = State.SKIPPED_BYTES;
    }

    /** Returns the heap of all copies of the request, up to the present argument. */
    private long heapBytes() {
        return RequestHeap.of(bytes - RespLimits.sizeOf(0, announced), complete + 1L);
    }

    private void askForMemory() {
        state = State.WAITING_FOR_MEMORY;
        // Only a request with a share of the budget takes its heap in steps. A Claim would count any other one twice.
        boolean outgrowsFirstHeap = admitted == SMALL_BYTES && heapBytes() > SMALL_HEAP_BYTES;
        if ((bytes > admitted || outgrowsFirstHeap) && !askBudget()) {
            return;
        }
        if (heapBytes() > admittedHeap) {
            // More, unless this is the last argument: each argument would ask again.
            long more = heapBytes() <= SMALL_HEAP_BYTES ? SMALL_HEAP_BYTES : heapBytes() + heapBytes() / 16;
            long wanted = complete + 1 == announced ? heapBytes() : more;
            Claim.Outcome outcome = heap.apply(wanted);
            if (outcome == Claim.Outcome.REFUSED) {
                refusedHeap = wanted;
                skipArgument();
            }
            if (outcome != Claim.Outcome.GRANTED) {
                return;
            }
            admittedHeap = wanted;
        }
        bulk.begin(bulkBytes);
        state = State.ARGUMENT_BYTES;
    }

    private boolean askBudget() {
        // The total size is known only at the last argument.
        long most = bytes > OutputBudget.USUAL_REQUEST_BYTES
                ? limits.maxBulkBytes()
                : Math.min(limits.maxBulkBytes(), OutputBudget.USUAL_REQUEST_BYTES);
        long wanted = complete + 1 == announced ? bytes : most;
        boolean hasMemory = memory.test(wanted);
        if (hasMemory) {
            admitted = wanted;
        }
        return hasMemory;
    }

    private void add(byte[] argument) {
        if (complete == arguments.length) {
            arguments = Arrays.copyOf(arguments, (int) Math.min(announced, complete * 2L));
        }
        arguments[complete++] = argument;
    }

    private byte[][] finish() {
        byte[][] request = arguments;
        arguments = NO_ARGUMENTS;
        lastRequestBytes = (int) bytes;
        state = State.START;
        return request;
    }

    private static int sum(byte[][] words) {
        int sum = 0; // Bounded by the length of a line.
        for (byte[] word : words) {
            sum += word.length;
        }
        return sum;
    }

    private static char printable(byte b) {
        return b >= ' ' && b < 127 ? (char) b : '?';
    }
}
