package io.raftkv.transfer.share;

import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ClusterServers;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * Which database is shared or being shared: a reply to {@code RKV.SHARE}.
 *
 * @param database -1 in phase {@link Phase#WHOLE}
 */
public record SharingState(int database, Phase phase) {
    public static final SharingState NONE = new SharingState(-1, Phase.WHOLE);

    public enum Phase {
        WHOLE,
        /** Writes wait. The cluster has no copies. */
        FROZEN,
        /** Writes wait. An equal key of the cluster is a copy. */
        COPYING,
        SHARED;

        /** Returns the word of the servers. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** A step that does not fit the phase changes nothing, so each may be repeated. */
    public enum Step {
        STATE,
        SHARE,
        FREEZE,
        COPY,
        SWITCH,
        OPEN
    }

    /** Asks the shards. */
    public static SharingState of(ClusterServers cluster) throws IOException {
        SharingState claim = after(cluster, 0, Step.STATE, 0);
        if (claim.database <= 0) {
            return claim;
        }
        // If the databases are spread, shard 0 only has a claim in phase FROZEN, and the shard of the database has the
        // real phase.
        SharingState own = after(cluster, claim.database, Step.STATE, 0);
        return own.phase == Phase.WHOLE ? claim : own;
    }

    /** Takes a step for the run with a fencing token, or with 0. After a failure, the step may have been taken. */
    public static SharingState after(ClusterServers cluster, int database, Step step, long run) throws IOException {
        List<RespValue> row = cluster.ask(
                        link -> link.call("RKV.SHARE", Integer.toString(database), step.name(), Long.toString(run)))
                .asRow(2);
        return new SharingState(
                row.get(0).asInt(), Phase.valueOf(row.get(1).asText().toUpperCase(Locale.ROOT)));
    }

    /** Returns the commands that end an interrupted run, as the end of a sentence. */
    public static String remedy(int database) {
        String command = "raftkv ctl database share " + database;
        return "continue with \"" + command + "\", or go back with \"" + command + " --cancel\"";
    }
}
