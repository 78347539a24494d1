package io.raftkv.protocol;

import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * A client that has joined a service and has an open session.
 *
 * @param session the id of the client's session
 * @param idx the index with which the client joined
 * @param address the address with which the client joined, as the client wrote it
 * @param leader whether the client leads the service
 * @param epoch the epoch in which the client leads; 0 if it does not lead
 */
public record Member(long session, int idx, String address, boolean leader, int epoch) {
    /** Reads {@code [session, idx, address, leads: 0 or 1, epoch]}. */
    public static Member of(RespValue reply) {
        List<RespValue> row = reply.asRow(5);
        return new Member(
                row.get(0).asLong(),
                row.get(1).asInt(),
                row.get(2).asText(),
                row.get(3).asLong() != 0,
                row.get(4).asInt());
    }
}
