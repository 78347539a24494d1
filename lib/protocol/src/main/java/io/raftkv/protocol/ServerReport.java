package io.raftkv.protocol;

import io.raftkv.config.HostPort;
import io.raftkv.config.Internal;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a KV server observes, for the planner of the coordinator. Only the leader of the coordinator keeps reports, in its memory.
 *
 * <p>Threads: immutable.
 *
 * @param server the id of the server. If the address is bound to another id, the server has an empty data folder
 * @param zone empty for none
 * @param led the shards that the server leads
 * @param load null if the server has not measured it
 * @param mapVersion of the shard map that the server follows; 0 from earlier releases
 */
@Internal
public record ServerReport(
        long server,
        HostPort address,
        String zone,
        List<Shard> led,
        @Nullable ServerLoad load,
        long mapVersion) {
    /** The level of {@link Feature#ZONES}. */
    public static final int LEVEL = Feature.LEVEL_OF_0_3;

    /** The time between two reports of a server. */
    public static final int INTERVAL_MS = 2_000;

    /**
     * A shard as its leader sees it.
     *
     * @param replying the ids of the servers whose replicas reply to the leader, and its own
     * @param load null if the leader has not measured it
     * @param isInPlace whether the members are the servers of the leader's map, and no change of them is under way
     */
    public record Shard(
            int number,
            long term,
            List<Long> replying,
            @Nullable ShardLoad load,
            boolean isInPlace) {
        public Shard {
            replying = List.copyOf(replying);
        }

        private static Shard of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            ShardLoad load = row.size() == 3 || row.get(3).isNull() ? null : ShardLoad.of(row.get(3));
            boolean isInPlace = row.size() > 4 && row.get(4).asLong() != 0;
            return new Shard(row.get(0).asInt(), row.get(1).asLong(), row.get(2).asList(ServerId::of), load, isInPlace);
        }

        private RespValue toReply() {
            return RespValue.array(
                    RespValue.integer(number),
                    RespValue.integer(term),
                    RespValue.array(replying.stream().map(ServerId::toReply).toList()),
                    load == null ? RespValue.nil() : load.toReply(),
                    RespValue.integer(isInPlace ? 1 : 0));
        }
    }

    public ServerReport {
        led = List.copyOf(led);
    }

    /** Creates a report without a load and a map. */
    public ServerReport(long server, HostPort address, String zone, List<Shard> led) {
        this(server, address, zone, led, null, 0);
    }

    /**
     * Reads the argument of {@code SERVER.REPORT}. Ignores the fields of later releases.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static ServerReport parse(String text) {
        Fields fields = Fields.of(RespValue.ofBytes(text.getBytes(StandardCharsets.UTF_8)));
        return new ServerReport(
                ServerId.of(fields.get("server")),
                HostPort.parse(fields.get("address").asText()),
                fields.get("zone").asText(),
                fields.list("led", Shard::of),
                fields.get("load").isNull() ? null : ServerLoad.of(fields.get("load")),
                fields.get("map").isNull() ? 0 : fields.get("map").asLong());
    }

    /** Returns the text that {@link #parse} reads: a map in RESP3. */
    public String format() {
        RespValue map = new Fields()
                .add("server", ServerId.toReply(server))
                .add("address", address.toString())
                .add("zone", zone)
                .add("led", led, Shard::toReply)
                .add("load", load == null ? RespValue.nil() : load.toReply())
                .add("map", mapVersion)
                .toReply();
        return new String(map.toBytes(), StandardCharsets.UTF_8);
    }
}
