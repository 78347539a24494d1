package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Optional;

/**
 * A slot of a service that has a text.
 *
 * @param index 0 to 65,535
 * @param text up to 64 KiB of UTF-8
 * @param version above 0. It rises with each write, and no earlier version of this slot returns, also after the slot was empty
 * @param owner the session with which the slot ends; 0 if it stays
 */
public record Slot(int index, String text, long version, long owner) {
    /** Reads {@code [index, text, version, owner]}. */
    public static Slot of(RespValue reply) {
        List<RespValue> row = reply.asRow(4);
        return new Slot(
                row.get(0).asInt(),
                row.get(1).asText(),
                row.get(2).asLong(),
                row.get(3).asLong());
    }

    /** Reads a row whose slot may be empty. */
    static Optional<Slot> ifPresent(RespValue reply) {
        return reply.asRow(4).get(1).isNull() ? Optional.empty() : Optional.of(of(reply));
    }
}
