package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.AbstractReferenceCounted;
import io.netty.util.ReferenceCounted;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A message of bulk strings for many connections. It is encoded once. Connections copy a small message into their output, and share the
 * bytes of a large one.
 *
 * <p>Threads: any. The last release of the message and of {@link #retainBody} frees the bytes.
 */
final class SharedMessage extends AbstractReferenceCounted {
    /** A smaller message costs less as a copy than as a buffer of its own. */
    private static final int LARGE_BYTES = 4096;

    private static final byte[] CRLF = {'\r', '\n'};

    private static final ByteBuf FIRST_BYTES = Unpooled.unreleasableBuffer(
            Unpooled.directBuffer(2, 2).writeByte('*').writeByte('>'));

    private final Encoded encoded;
    private final byte[][] items;

    /** Encodes a message. A large one counts once in the memory of the server, for all connections together. */
    SharedMessage(ServerConnection first, byte[]... items) {
        this.items = items;
        int length = header('*', items.length).length;
        for (byte[] item : items) {
            length += header('$', item.length).length + item.length + CRLF.length;
        }
        boolean isLarge = length >= LARGE_BYTES;
        ByteBuf body = isLarge ? first.allocator().directBuffer(length) : Unpooled.buffer(length);
        body.writeBytes(header('*', items.length));
        for (byte[] item : items) {
            body.writeBytes(header('$', item.length)).writeBytes(item).writeBytes(CRLF);
        }
        body.skipBytes(1); // Each protocol has its own first byte.
        encoded = new Encoded(body, isLarge ? first.memory().budget() : null);
    }

    private static byte[] header(char type, int number) {
        return (type + Integer.toString(number) + "\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    boolean isLarge() {
        return encoded.budget != null;
    }

    /** Returns the message for a connection that cannot send it now. */
    RespValue.Push toValue() {
        return new RespValue.Push(Arrays.stream(items).map(RespValue::bulk).toList());
    }

    /** Returns the first byte of a large message. A buffer of its own would take 1 KiB. */
    static ByteBuf firstByte(int protocol) {
        return FIRST_BYTES.slice(protocol == 3 ? 1 : 0, 1);
    }

    /** Returns the encoded message without its first byte. */
    ByteBuf body() {
        return encoded.body;
    }

    /** Keeps {@link #body} until the result is released. The result does not refer to the items, which no account counts after the delivery. */
    ReferenceCounted retainBody() {
        return encoded.retain();
    }

    @Override
    protected void deallocate() {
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
                budget.add(takenBytes());
            }
        }

        /** The pool may round the size up to a power of two. */
        private int takenBytes() {
            return body.writerIndex() + body.maxFastWritableBytes();
        }

        @Override
        protected void deallocate() {
            if (budget != null) {
                budget.add(-takenBytes());
            }
            body.release();
        }

        @Override
        public Encoded touch(Object hint) {
            return this;
        }
    }
}
