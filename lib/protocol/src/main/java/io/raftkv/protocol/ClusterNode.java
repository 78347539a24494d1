package io.raftkv.protocol;

import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Locale;

/**
 * A process of {@code raftkv node}, as the coordinator has it. This is a row of the reply to {@code NODE.LIST}.
 *
 * <p>Threads: immutable.
 *
 * @param address of its KV server
 * @param gid 0 without a group
 * @param isUp whether it has a session with the coordinator
 * @param isCoordinator whether it is a member of the coordinator
 */
public record ClusterNode(String address, int gid, Stage stage, boolean isUp, boolean isCoordinator) {
    /** What a node does for its cluster. */
    public enum Stage {
        /** It is in no group, and can take a place in one. */
        SPARE,
        /** Shards move to its group, or to a new member of it. */
        FILLING,
        /** Its group has all its shards. */
        SERVING,
        /** It gives up its shards and its part in the coordinator. */
        RETIRING,
        /** It has neither, and may stop for good. */
        RETIRED
    }

    /** Reads a row. */
    public static ClusterNode of(RespValue reply) {
        List<RespValue> row = reply.asRow(5);
        return new ClusterNode(
                row.get(0).asText(),
                row.get(1).asInt(),
                Stage.valueOf(row.get(2).asText().toUpperCase(Locale.ROOT)),
                row.get(3).asLong() != 0,
                row.get(4).asLong() != 0);
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return RespValue.array(
                RespValue.bulk(address),
                RespValue.integer(gid),
                RespValue.bulk(stage.name().toLowerCase(Locale.ROOT)),
                RespValue.integer(isUp ? 1 : 0),
                RespValue.integer(isCoordinator ? 1 : 0));
    }
}
