package io.raftkv.kvserver.reopen;

import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of a shard at its leader, which a majority of the voters has without the closed replica.
 *
 * @param server the address of the leader
 * @param heapBytes an estimate of the heap that a replica with this state needs
 * @param snapshot the last index that the leader's newest snapshot covers
 */
record LeaderCopy(String server, long heapBytes, long applied, long snapshot) {
    /**
     * Returns the copy at the leader, or null if the shard may need the closed replica.
     *
     * @param rows the rows of RKV.STATUS for the group, by the address of each other server that has replied
     * @param term of the closed replica
     * @param commit the commit index of the closed replica
     */
    static @Nullable LeaderCopy proven(Map<String, Fields> rows, long term, long commit) {
        for (Map.Entry<String, Fields> server : rows.entrySet()) {
            Fields row = server.getValue();
            if ("serving".equals(row.text("state"))
                    && row.number("term") >= term
                    && row.number("commit") >= commit
                    && hasMajority(row, rows)) {
                // Pages are not full.
                long bytes = row.number("bytes") / 4 * 5 + row.number("session-bytes");
                return new LeaderCopy(server.getKey(), bytes, row.number("applied"), row.number("snapshot"));
            }
        }
        return null;
    }

    private static boolean hasMajority(Fields leader, Map<String, Fields> rows) {
        int voters = 0;
        int complete = 0;
        for (List<RespValue> member : leader.list("members", RespValue::asList)) {
            String role = member.get(2).asText();
            if (role.equals("voter")) {
                voters++;
                boolean hasEntries = member.get(1).asLong() >= leader.number("commit");
                complete += hasEntries && counts(rows.get(member.get(0).asText()), leader) ? 1 : 0;
            } else if (!role.equals("learner")) {
                return false; // A joint configuration ends soon.
            }
        }
        return 2 * complete > voters;
    }

    /**
     * The match index at the leader outlasts the replica, so the replica itself must report that it runs. Two replicas that recover
     * can wait for each other for ever. Earlier releases do not report a recovery.
     */
    private static boolean counts(@Nullable Fields row, Fields leader) {
        return row != null
                && ("following".equals(row.text("state")) || "serving".equals(row.text("state")))
                && row.number("term") == leader.number("term")
                && !row.get("recovering").isNull()
                && row.number("recovering") == 0;
    }
}
