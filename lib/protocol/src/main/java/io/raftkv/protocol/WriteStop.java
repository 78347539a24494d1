package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A reason why a shard executes no writes of clients (docs/adr/0049).
 *
 * <p>Threads: immutable.
 *
 * @param owner completes the words "stopped by"
 * @param sinceMs the cluster time of the first entry of this owner
 * @param isLasting if not, the stop is a pause: writes wait, and the stop ends unless its owner renews it
 */
@Internal
public record WriteStop(String owner, long sinceMs, boolean isLasting) {
    public static final int MAX_OWNER_CHARS = 400;

    /** Returns whether a stop can have this owner. */
    public static boolean isOwner(String text) {
        return !text.isEmpty()
                && text.length() <= MAX_OWNER_CHARS
                && text.chars().noneMatch(Character::isISOControl);
    }

    /** Returns one stop for each owner among those of several shards, the oldest first. */
    public static List<WriteStop> merged(Collection<WriteStop> stops) {
        Map<String, WriteStop> byOwner = new LinkedHashMap<>();
        stops.stream()
                .sorted(Comparator.comparingLong(WriteStop::sinceMs))
                .forEach(stop -> byOwner.merge(
                        stop.owner,
                        stop,
                        (first, later) ->
                                new WriteStop(first.owner, first.sinceMs, first.isLasting || later.isLasting)));
        return List.copyOf(byOwner.values());
    }

    public RespValue toReply() {
        return RespValue.array(RespValue.bulk(owner), RespValue.integer(sinceMs), RespValue.integer(isLasting ? 1 : 0));
    }

    public static RespValue toReply(List<WriteStop> stops) {
        return RespValue.array(stops.stream().map(WriteStop::toReply).toList());
    }

    public static WriteStop of(RespValue reply) {
        List<RespValue> row = reply.asRow(3);
        return new WriteStop(
                row.get(0).asText(), row.get(1).asLong(), row.get(2).asLong() == 1);
    }
}
