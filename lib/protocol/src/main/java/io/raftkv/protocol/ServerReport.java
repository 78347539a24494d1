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
 */
@Internal
public record ServerReport(
        long server,
        HostPort address,
        String zone,
        List<Shard> led,
        @Nullable ServerLoad load) {
    /** The level of {@link Feature#ZONES}. */
    public static final int LEVEL = Feature.LEVEL_OF_0_3;

    /** The time between two reports of a server. */
    public static final int INTERVAL_MS = 2_000;

    /**
     * A shard as its leader sees it.
     *
     * @param replying the ids of the servers whose replicas reply to the leader, and its own
     * @param load null if the leader has not measured it
     * @param reachedVersion of the leader's map, if the members are its servers and no change is under way; else 0
     */
    public record Shard(
            int number,
            long term,
            List<Long> replying,
            @Nullable ShardLoad load,
            long reachedVersion) {
        public Shard {
            replying = List.copyOf(replying);
        }

        /** Creates a shard without a version. */
        public Shard(int number, long term, List<Long> replying, @Nullable ShardLoad load) {
            this(number, term, replying, load, 0);
        }

        /** Creates a shard without a load and a version. */
        public Shard(int number, long term, List<Long> replying) {
            this(number, term, replying, null, 0);
        }

        private static Shard of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            ShardLoad load = row.size() == 3 || row.get(3).isNull() ? null : ShardLoad.of(row.get(3));
            long reached = row.size() > 4 ? row.get(4).asLong() : 0;
            return new Shard(row.get(0).asInt(), row.get(1).asLong(), row.get(2).asList(ServerId::of), load, reached);
        }

        private RespValue toReply() {
            return RespValue.array(
                    RespValue.integer(number),
                    RespValue.integer(term),
                    RespValue.array(replying.stream().map(ServerId::toReply).toList()),
                    load == null ? RespValue.nil() : load.toReply(),
                    RespValue.integer(reachedVersion));
        }
    }

    public ServerReport {
        led = List.copyOf(led);
    }

    /** Creates a report without a load. */
    public ServerReport(long server, HostPort address, String zone, List<Shard> led) {
        this(server, address, zone, led, null);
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
                fields.get("load").isNull() ? null : ServerLoad.of(fields.get("load")));
    }

    /** Returns the text that {@link #parse} reads: a map in RESP3. */
    public String format() {
        RespValue map = new Fields()
                .add("server", ServerId.toReply(server))
                .add("address", address.toString())
                .add("zone", zone)
                .add("led", led, Shard::toReply)
                .add("load", load == null ? RespValue.nil() : load.toReply())
                .toReply();
        return new String(map.toBytes(), StandardCharsets.UTF_8);
    }
}
