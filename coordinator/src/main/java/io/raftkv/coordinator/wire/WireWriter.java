package io.raftkv.coordinator.wire;

import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes values to a growing array, or to a stream. Numbers are big-endian; texts and lists are preceded by their length.
 *
 * <p>Threads: one at a time.
 */
public final class WireWriter {
    private final OutputStream out;

    /** Creates a writer for {@link #toArray} and {@link #toBytes}. */
    public WireWriter() {
        this(new ByteArrayOutputStream(128));
    }

    /** Creates a writer whose methods throw {@link UncheckedIOException} if the stream fails. */
    public WireWriter(OutputStream out) {
        this.out = out;
    }

    public WireWriter u8(int value) {
        try {
            out.write(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return this;
    }

    public WireWriter bool(boolean value) {
        return u8(value ? 1 : 0);
    }

    public WireWriter i32(int value) {
        for (int shift = 24; shift >= 0; shift -= 8) {
            u8(value >>> shift);
        }
        return this;
    }

    public WireWriter i64(long value) {
        return i32((int) (value >>> 32)).i32((int) value);
    }

    public WireWriter bytes(Bytes value) {
        return bytes(value.toArray());
    }

    public WireWriter bytes(byte[] value) {
        i32(value.length);
        try {
            out.write(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return this;
    }

    public WireWriter text(String value) {
        return bytes(Bytes.utf8(value));
    }

    /** Writes one byte, 1 if there is a value and otherwise 0, and then the value. */
    public <T> WireWriter optional(@Nullable T value, BiConsumer<WireWriter, T> writer) {
        bool(value != null);
        if (value != null) {
            writer.accept(this, value);
        }
        return this;
    }

    /** Writes the number of items, and then each item. */
    public <T> WireWriter list(Collection<? extends T> items, BiConsumer<WireWriter, T> writer) {
        i32(items.size());
        items.forEach(item -> writer.accept(this, item));
        return this;
    }

    /** Writes a reply in RESP3. */
    public WireWriter reply(RespValue value) {
        return bytes(value.toBytes());
    }

    public byte[] toArray() {
        return ((ByteArrayOutputStream) out).toByteArray();
    }

    public Bytes toBytes() {
        return Bytes.wrap(toArray());
    }
}
