package io.raftkv.protocol;

import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the coordinator does to the cluster without an operator, and why. This is the reply to {@code PLAN}.
 *
 * <p>Threads: immutable.
 *
 * @param replaceAfterMs how long a server must be dead before it is replaced; 0 for never
 * @param servers those of the groups, and the others that are up
 * @param done the last actions, the oldest first
 * @param pinned the shards that an operator has moved, and that the coordinator leaves where they are
 * @param hotKeys by shard, the key that keeps it busy, as printable ASCII. Empty for a user who may not send {@code RKV.HOTKEYS}
 */
public record Plan(
        long replaceAfterMs,
        List<Server> servers,
        List<Step> steps,
        List<Done> done,
        BalanceSettings balance,
        List<Group> groups,
        List<Integer> pinned,
        SortedMap<Integer, String> hotKeys) {
    /** The name of {@link #replaceAfterMs} in {@code PLAN.SET}. */
    public static final String REPLACE_AFTER = "replace-after-ms";

    /**
     * A KV server.
     *
     * @param gid 0 without a group
     * @param zone empty without a zone
     * @param isSpare whether the server can take the place of another one now
     * @param isUp whether the server has a session with the coordinator
     */
    public record Server(String address, int gid, String zone, boolean isSpare, boolean isUp) {
        private static Server of(RespValue reply) {
            List<RespValue> row = reply.asRow(5);
            return new Server(
                    row.get(0).asText(),
                    row.get(1).asInt(),
                    row.get(2).asText(),
                    row.get(3).asLong() != 0,
                    row.get(4).asLong() != 0);
        }

        private RespValue toReply() {
            return RespValue.array(
                    RespValue.bulk(address),
                    RespValue.integer(gid),
                    RespValue.bulk(zone),
                    RespValue.integer(isSpare ? 1 : 0),
                    RespValue.integer(isUp ? 1 : 0));
        }
    }

    /**
     * The use of a group.
     *
     * @param shards without the unused ones
     * @param bytes logical bytes of these
     * @param spacePercent of the fullest server
     * @param waitsFor why no split or move of this group can begin; empty if one can
     */
    public record Group(int gid, int shards, long bytes, int spacePercent, int cpuPercent, String waitsFor) {
        private static Group of(RespValue reply) {
            List<RespValue> row = reply.asRow(6);
            return new Group(
                    row.get(0).asInt(),
                    row.get(1).asInt(),
                    row.get(2).asLong(),
                    row.get(3).asInt(),
                    row.get(4).asInt(),
                    row.get(5).asText());
        }

        private RespValue toReply() {
            return RespValue.array(
                    RespValue.integer(gid),
                    RespValue.integer(shards),
                    RespValue.integer(bytes),
                    RespValue.integer(spacePercent),
                    RespValue.integer(cpuPercent),
                    RespValue.bulk(waitsFor));
        }
    }

    /**
     * An action that is planned, or that is left to the operator.
     *
     * @param dueInMs the time until the action; 0 for now, or {@link #NOT_PLANNED}
     */
    public record Step(long dueInMs, String action, String reason) {
        /** The coordinator does not take this action. The reason says why. */
        public static final long NOT_PLANNED = -1;

        /** Returns the action that takes a node out of its group. */
        public static String retirementOf(String node) {
            return "retire " + node;
        }

        private static Step of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new Step(row.get(0).asLong(), row.get(1).asText(), row.get(2).asText());
        }
    }

    /**
     * An action that the coordinator has taken.
     *
     * @param timeMs cluster time, in ms since 1970
     */
    public record Done(long timeMs, String action, String reason) {
        private static Done of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new Done(row.get(0).asLong(), row.get(1).asText(), row.get(2).asText());
        }
    }

    public Plan {
        servers = List.copyOf(servers);
        steps = List.copyOf(steps);
        done = List.copyOf(done);
        groups = List.copyOf(groups);
        pinned = List.copyOf(pinned);
        hotKeys = Collections.unmodifiableSortedMap(new TreeMap<>(hotKeys));
    }

    /** Creates a plan that says nothing about the balance. */
    public Plan(long replaceAfterMs, List<Server> servers, List<Step> steps, List<Done> done) {
        this(replaceAfterMs, servers, steps, done, BalanceSettings.DEFAULT, List.of(), List.of(), new TreeMap<>());
    }

    /** Returns this plan without the names of keys. */
    public Plan withoutKeys() {
        return new Plan(replaceAfterMs, servers, steps, done, balance, groups, pinned, new TreeMap<>());
    }

    /** Reads the reply to {@code PLAN}. */
    public static Plan of(RespValue reply) {
        Fields fields = Fields.of(reply);
        SortedMap<Integer, String> hotKeys = new TreeMap<>();
        fields.get("hot-keys").asMap().forEach((shard, key) -> hotKeys.put(Integer.valueOf(shard), key.asText()));
        return new Plan(
                fields.number(REPLACE_AFTER),
                fields.list("servers", Server::of),
                fields.list("steps", Step::of),
                fields.list("done", Done::of),
                new BalanceSettings(
                        BalanceSettings.Mode.parse(
                                fields.get(BalanceSettings.BALANCE).asText()),
                        fields.number(BalanceSettings.SHARD_BYTES),
                        fields.number(BalanceSettings.REST)),
                fields.list("groups", Group::of),
                fields.list("pinned", RespValue::asInt),
                hotKeys);
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        Fields keys = new Fields();
        hotKeys.forEach((shard, key) -> keys.add(shard.toString(), key));
        return new Fields()
                .add(REPLACE_AFTER, replaceAfterMs)
                .add(BalanceSettings.BALANCE, balance.mode().text())
                .add(BalanceSettings.SHARD_BYTES, balance.shardBytes())
                .add(BalanceSettings.REST, balance.restMs())
                .add("groups", groups, Group::toReply)
                .add("pinned", pinned, shard -> RespValue.integer(shard))
                .add("hot-keys", keys.toReply())
                .add("servers", servers, Server::toReply)
                .add("steps", steps, step -> row(step.dueInMs(), step.action(), step.reason()))
                .add("done", done, past -> row(past.timeMs(), past.action(), past.reason()))
                .toReply();
    }

    private static RespValue row(long time, String action, String reason) {
        return RespValue.array(RespValue.integer(time), RespValue.bulk(action), RespValue.bulk(reason));
    }
}
