package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * The leader of an election, or the holder of a lock. The leader by {@link RaftClientImp#electLeader} has the empty name, its address as
 * label, and its epoch as token.
 *
 * @param name of the election or lock
 * @param label how the holder describes itself, for example by its address
 * @param token its fencing token
 * @param session the id of its session
 */
public record Holder(String name, String label, long token, long session) {
    /** Reads {@code [name, label, token, session]}. */
    public static Holder of(RespValue reply) {
        List<RespValue> row = reply.asRow(4);
        return new Holder(
                row.get(0).asText(),
                row.get(1).asText(),
                row.get(2).asLong(),
                row.get(3).asLong());
    }
}
