package io.raftkv.kvserver.firstformat;

import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The reply to an {@link OldWrite}, as a session keeps it: {@code +text}, {@code :number}, {@code $bytes}, {@code _} or {@code -error}. The
 * high bit of the first byte is set, which distinguishes it from RESP3.
 *
 * <p>A session refuses writes while its replies have too many bytes. With the longer replies of RESP3, it could refuse a write that the old
 * release has acknowledged.
 *
 * <p>Threads: immutable.
 */
public record OldReply(Bytes encoded) {
    /** The bit in the first byte. */
    static final int MARK = 0x80;

    static final OldReply OK = of('+', "OK");

    static OldReply number(long number) {
        return of(':', Long.toString(number));
    }

    static OldReply error(String text) {
        return of('-', text);
    }

    static OldReply value(byte @Nullable [] value) {
        return value == null ? of('_', "") : of('$', value);
    }

    private static OldReply of(char type, String text) {
        return of(type, text.getBytes(StandardCharsets.UTF_8));
    }

    private static OldReply of(char type, byte[] rest) {
        return new OldReply(Bytes.wrap(ByteBuffer.allocate(1 + rest.length)
                .put((byte) (type | MARK))
                .put(rest)
                .array()));
    }

    /** Returns whether a reply that a session has kept is of this form. */
    public static boolean isOne(Bytes kept) {
        return (kept.byteAt(0) & MARK) != 0;
    }

    /** Returns the reply for a client that repeats its write. */
    public RespValue toReply() {
        Bytes rest = encoded.slice(1, encoded.length());
        return switch (encoded.byteAt(0) & MARK - 1) {
            case '+' -> RespValue.simple(rest.toUtf8());
            case ':' -> RespValue.integer(Long.parseLong(rest.toUtf8()));
            case '-' -> RespValue.error(rest.toUtf8());
            case '$' -> RespValue.bulk(rest.toArray());
            case '_' -> RespValue.nil();
            default ->
                throw new IllegalStateException("a session has kept a reply of the unknown type " + encoded.byteAt(0));
        };
    }
}
