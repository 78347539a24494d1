package io.raftkv.kvclient;

import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the replies of typed calls. Unlike the methods of {@link RespValue}, it converts no type into another one: the status {@code QUEUED}
 * is no value of a key.
 *
 * <p>Threads: any; no state.
 */
final class ReplyTypes {
    private ReplyTypes() {}

    /**
     * Reads the reply to a command.
     *
     * @param reader throws an {@link IllegalArgumentException} for a reply of another type, as the methods of this class do
     * @throws KvException for an error reply, and for a reply of another type
     */
    static <T extends @Nullable Object> T read(byte[][] args, RespValue reply, Function<RespValue, T> reader) {
        if (reply instanceof RespValue.Error error) {
            throw new KvException(error.code(), error.message(), false);
        }
        try {
            return reader.apply(reply);
        } catch (IllegalArgumentException e) {
            boolean isWrite = !CommandInfo.of(args).readOnly();
            throw new KvException(
                    KvException.UNEXPECTED_REPLY,
                    "the reply to " + new String(args[0], StandardCharsets.UTF_8) + " has a wrong type: "
                            + e.getMessage() + (isWrite ? "; the write may still take effect" : ""),
                    isWrite);
        }
    }

    static @Nullable Void ok(RespValue reply) {
        if (reply.equals(RespValue.ok())) {
            return null;
        }
        throw unexpected("OK", reply);
    }

    static long integer(RespValue reply) {
        if (reply instanceof RespValue.Int number) {
            return number.value();
        }
        throw unexpected("an integer", reply);
    }

    static byte[] bytes(RespValue reply) {
        if (reply instanceof RespValue.Bulk bulk) {
            return bulk.bytes();
        }
        throw unexpected("a bulk string", reply);
    }

    static byte @Nullable [] bytesOrNull(RespValue reply) {
        return reply.isNull() ? null : bytes(reply);
    }

    static @Nullable String textOrNull(RespValue reply) {
        return reply.isNull() ? null : new String(bytes(reply), StandardCharsets.UTF_8);
    }

    /** Reads an array with the given number of items. */
    static <T extends @Nullable Object> List<T> list(RespValue reply, int size, Function<RespValue, T> reader) {
        if (reply instanceof RespValue.Array array && array.items().size() == size) {
            return array.items().stream().map(reader).toList();
        }
        throw unexpected("an array of " + size, reply);
    }

    /** The text shows no data, because the reply may belong to another call. */
    private static IllegalArgumentException unexpected(String expected, RespValue reply) {
        return new IllegalArgumentException(
                "expected " + expected + ", but got " + reply.getClass().getSimpleName());
    }
}
