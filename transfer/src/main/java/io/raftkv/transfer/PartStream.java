package io.raftkv.transfer;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * Joins parts to a stream.
 *
 * <p>Threads: one.
 */
abstract class PartStream extends InputStream {
    private ByteArrayInputStream present = new ByteArrayInputStream(new byte[0]);
    private boolean hasEnded;

    /** Returns the next part, or null at the end. */
    abstract byte @Nullable [] next() throws IOException;

    @Override
    public int read() throws IOException {
        return filled().read();
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        return length == 0 ? 0 : filled().read(bytes, from, length);
    }

    private InputStream filled() throws IOException {
        while (present.available() == 0 && !hasEnded) {
            byte[] part = next();
            hasEnded = part == null;
            present = part == null ? present : new ByteArrayInputStream(part);
        }
        return present;
    }
}
