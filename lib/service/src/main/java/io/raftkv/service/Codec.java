package io.raftkv.service;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Converts the commands, queries or replies of a service to bytes and back. Both methods must be quick, and must return the same
 * on all machines. A value has at most 8 MiB.
 *
 * <p>Threads: any, also several at once.
 */
public interface Codec<T> {
    /** The bytes themselves. */
    Codec<byte[]> BYTES = of(byte[]::clone, bytes -> bytes);

    /** UTF-8. */
    Codec<String> TEXT =
            of(text -> text.getBytes(StandardCharsets.UTF_8), bytes -> new String(bytes, StandardCharsets.UTF_8));

    /** Decimal digits. */
    Codec<Long> LONG = of(number -> TEXT.encode(number.toString()), bytes -> Long.valueOf(TEXT.decode(bytes)));

    /** Returns a new array. */
    byte[] encode(T value) throws IOException;

    /** Throws anything if the bytes are malformed. The leader then refuses the command before it enters the log. */
    T decode(byte[] bytes) throws IOException;

    /** A function that may fail, such as {@code ObjectMapper::writeValueAsBytes}. */
    @FunctionalInterface
    interface Conversion<A, B> {
        B apply(A from) throws IOException;
    }

    /** Returns a codec of two functions. */
    static <T> Codec<T> of(Conversion<T, byte[]> encoder, Conversion<byte[], T> decoder) {
        return new Codec<>() {
            @Override
            public byte[] encode(T value) throws IOException {
                return encoder.apply(value);
            }

            @Override
            public T decode(byte[] bytes) throws IOException {
                return decoder.apply(bytes);
            }
        };
    }
}
