package io.raftkv.transfer.mirror;

import io.raftkv.resp.RespValue;
import io.raftkv.transfer.file.TemporaryFile;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Replies that wait in a temporary file. The file exists while the queue has replies.
 *
 * <p>Threads: one.
 */
final class PageQueue {
    private static final long MAX_BYTES = 4L << 30;
    /** The bytes of each reply in the file. */
    private final Queue<Integer> lengths = new ArrayDeque<>();

    private @Nullable FileChannel file;
    private long head;

    boolean isEmpty() {
        return lengths.isEmpty();
    }

    /** Returns whether the file has reached its limit. It shrinks only when the queue is empty. */
    boolean isFull() throws IOException {
        return file != null && file.position() >= MAX_BYTES;
    }

    void add(RespValue reply) throws IOException {
        if (file == null) {
            file = TemporaryFile.open();
        }
        byte[] bytes = reply.toBytes();
        TemporaryFile.output(file).write(bytes);
        lengths.add(bytes.length);
    }

    RespValue remove() throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(lengths.remove());
        while (bytes.hasRemaining()) {
            if (Objects.requireNonNull(file).read(bytes, head + bytes.position()) < 0) {
                throw new EOFException("the temporary file of the mirror has ended too early");
            }
        }
        head += bytes.capacity();
        if (isEmpty()) {
            clear();
        }
        return RespValue.ofBytes(bytes.array());
    }

    void clear() throws IOException {
        lengths.clear();
        head = 0;
        if (file != null) {
            file.close();
            file = null;
        }
    }
}
