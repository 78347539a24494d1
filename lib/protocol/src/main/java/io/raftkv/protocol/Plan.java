package io.raftkv.protocol;

import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * What the coordinator does to the cluster without an operator, and why. This is the reply to {@code PLAN}.
 *
 * <p>Threads: immutable.
 *
 * @param replaceAfterMs how long a server must be dead before it is replaced; 0 for never
 * @param servers those of the groups, and the others that are up
 * @param done the last actions, the oldest first
 */
public record Plan(long replaceAfterMs, List<Server> servers, List<Step> steps, List<Done> done) {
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
     * An action that is planned, or that is left to the operator.
     *
     * @param dueInMs the time until the action; 0 for now, or {@link #NOT_PLANNED}
     */
    public record Step(long dueInMs, String action, String reason) {
        /** The coordinator does not take this action. The reason says why. */
        public static final long NOT_PLANNED = -1;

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
    }

    /** Reads the reply to {@code PLAN}. */
    public static Plan of(RespValue reply) {
        Fields fields = Fields.of(reply);
        return new Plan(
                fields.number(REPLACE_AFTER),
                fields.list("servers", Server::of),
                fields.list("steps", Step::of),
                fields.list("done", Done::of));
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return new Fields()
                .add(REPLACE_AFTER, replaceAfterMs)
                .add("servers", servers, Server::toReply)
                .add("steps", steps, step -> row(step.dueInMs(), step.action(), step.reason()))
                .add("done", done, past -> row(past.timeMs(), past.action(), past.reason()))
                .toReply();
    }

    private static RespValue row(long time, String action, String reason) {
        return RespValue.array(RespValue.integer(time), RespValue.bulk(action), RespValue.bulk(reason));
    }
}
