package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.AbstractReferenceCounted;
import io.netty.util.ReferenceCounted;
import io.raftkv.ledger.Account;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A message of bulk strings for many connections. It is encoded once. Connections copy a small message into their output, and share the
 * bytes of a large one. It does not refer to its items, which no account counts after their command.
 *
 * <p>Threads: any. The last release of the message and of {@link #retainBody} frees the bytes.
 */
final class SharedMessage extends AbstractReferenceCounted {
    /** A smaller message costs less as a copy than as a buffer of its own. */
    private static final int LARGE_BYTES = 4096;

    /** Each connection copies the head. */
    private static final int MAX_HEAD_BYTES = 32 * 1024;

    /** The objects of a message and of its buffer. */
    private static final int OBJECT_BYTES = 200;

    private static final byte[] CRLF = {'\r', '\n'};

    private static final ByteBuf FIRST_BYTES = Unpooled.unreleasableBuffer(
            Unpooled.directBuffer(2, 2).writeByte('*').writeByte('>'));

    private final Encoded encoded;
    private final @Nullable ByteBuf head;
    private final ByteBuf body;
    private final int size;
    private @Nullable Account heldIn;

    /** Encodes a message. A large one counts once in the memory of the server, for all connections together. */
    SharedMessage(ServerConnection first, byte[]... items) {
        int length = length(items, items.length);
        OutputBudget budget = first.memory().budget();
        if (length < LARGE_BYTES) {
            encoded = new Encoded(encode(items, items.length, Unpooled.buffer(length)), null);
        } else if (budget.direct.messages.hasRoomFor(length)) {
            encoded = new Encoded(encode(items, items.length, first.allocator().directBuffer(length)), budget);
        } else {
            encoded = new Encoded(Unpooled.EMPTY_BUFFER, null);
        }
        size = length;
        head = null;
        body = encoded.body;
    }

    /** Encodes a message with the same last item as an earlier one. See {@link #canShareEndWith}. */
    SharedMessage(SharedMessage earlier, byte[]... items) {
        int last = items.length - 1;
        int lastBytes = length(items[last]);
        encoded = earlier.encoded;
        encoded.retain();
        head = encode(items, last, Unpooled.buffer(length(items, last)));
        body = earlier.body.slice(earlier.body.writerIndex() - lastBytes, lastBytes);
        size = head.writerIndex() + lastBytes;
    }

    /** Returns whether a further message with the same last item can share its bytes, and needs only a short {@link #head} of its own. */
    boolean canShareEndWith(byte[][] further) {
        int last = further.length - 1;
        return isLarge() && length(further, last) < Math.min(further[last].length, MAX_HEAD_BYTES);
    }

    private static int length(byte[][] items, int count) {
        int length = header('*', items.length).length;
        for (int i = 0; i < count; i++) {
            length += length(items[i]);
        }
        return length;
    }

    private static int length(byte[] item) {
        return header('$', item.length).length + item.length + CRLF.length;
    }

    private static ByteBuf encode(byte[][] items, int count, ByteBuf out) {
        out.writeBytes(header('*', items.length));
        for (int i = 0; i < count; i++) {
            out.writeBytes(header('$', items[i].length)).writeBytes(items[i]).writeBytes(CRLF);
        }
        return out.skipBytes(1); // Each protocol has its own first byte.
    }

    private static byte[] header(char type, int number) {
        return (type + Integer.toString(number) + "\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    boolean isLarge() {
        return encoded.budget != null;
    }

    /** Returns whether there was no memory to encode the message. */
    boolean lacksMemory() {
        return !body.isReadable();
    }

    /** Retains the message for a connection that cannot send it now. From then on its heap counts, once for all connections. */
    synchronized void hold(Account account) {
        retain();
        if (heldIn == null) {
            heldIn = account;
            account.add(heapBytes());
        }
    }

    private int heapBytes() {
        return OBJECT_BYTES + (head != null ? head.readableBytes() : isLarge() ? 0 : size);
    }

    /** Returns the first byte of a large message. A buffer of its own would take 1 KiB. */
    static ByteBuf firstByte(int protocol) {
        return FIRST_BYTES.slice(protocol == 3 ? 1 : 0, 1);
    }

    /** Returns what connections copy between the first byte and the {@link #body}; null for nothing. */
    @Nullable
    ByteBuf head() {
        return head;
    }

    /** Returns the encoded size, without the last item if {@code isEndCounted}. */
    int size(boolean isEndCounted) {
        return head != null && isEndCounted ? head.readableBytes() : size;
    }

    /** Returns the rest of the encoded message. */
    ByteBuf body() {
        return body;
    }

    /** Keeps {@link #body} until the result is released. The result does not refer to the head, which no account counts after the delivery. */
    ReferenceCounted retainBody() {
        return encoded.retain();
    }

    @Override
    protected synchronized void deallocate() {
        if (heldIn != null) {
            heldIn.release(heapBytes());
        }
        encoded.release();
    }

    @Override
    public SharedMessage touch(Object hint) {
        return this;
    }

    private static final class Encoded extends AbstractReferenceCounted {
        final ByteBuf body;
        final @Nullable OutputBudget budget;

        Encoded(ByteBuf body, @Nullable OutputBudget budget) {
            this.body = body;
            this.budget = budget;
            if (budget != null) {
                budget.addMessage(takenBytes());
            }
        }

        /** The pool may round the size up to a power of two. */
        private int takenBytes() {
            return body.writerIndex() + body.maxFastWritableBytes();
        }

        @Override
        protected void deallocate() {
            if (budget != null) {
                budget.addMessage(-takenBytes());
            }
            body.release();
        }

        @Override
        public Encoded touch(Object hint) {
            return this;
        }
    }
}
