package io.raftkv.overview;

import io.raftkv.protocol.WriteStop;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The status of one replica of a shard: a row of {@code RKV.STATUS}.
 *
 * <p>Threads: immutable.
 *
 * @param preferredLeader the server that receives the leadership as soon as it can lead
 * @param members the match index of each member, by address; -1 if unknown
 * @param roles the role of each member: {@code voter}, {@code learner}, and during a change {@code joining} or {@code leaving}
 * @param sending the snapshots that the replica sends, by the address of the receiver
 * @param unapplied members with a large backlog of committed entries, in bytes; {@link Long#MAX_VALUE} if the member accepts no
 *     entries because its memory is exhausted
 * @param requests how many requests the replica has received
 * @param waitsForDisk whether the writes of the replica wait for the disk of its server
 * @param longWrite the write for which the replica waits, such as "EVAL for 12 s"; or empty
 * @param isDiskNearlyFull whether the server has too little disk space for commands that add data
 * @param move why the shard is not yet on the servers that the map assigns; empty otherwise, and for followers
 * @param zone of the server; empty for none
 * @param slots how many hash slots the replica serves
 * @param middle the first slot of the upper half of the data; -1 if unknown
 * @param migration what the split or merge of the shard waits for; empty if it goes on, and for followers
 * @param sharedDatabase the database of the plain port that shows the keys of the cluster; -1 for none
 * @param frozenDatabase the database of this shard whose writes wait until it is shared; -1 for none
 * @param clockLeadMs how far the time of the shard is ahead of the leader's clock; 0 if that is harmless, and for followers
 * @param writeStops why the shard executes no writes
 */
public record ReplicaStatus(
        int shard,
        String role,
        long term,
        @Nullable String preferredLeader,
        long commit,
        long last,
        Map<String, Long> members,
        Map<String, String> roles,
        Map<String, Sending> sending,
        Map<String, Long> unapplied,
        long requests,
        long keys,
        boolean waitsForDisk,
        String longWrite,
        boolean isDiskNearlyFull,
        String state,
        String move,
        String zone,
        int slots,
        int middle,
        String migration,
        ShardLocks locks,
        int sharedDatabase,
        int frozenDatabase,
        long clockLeadMs,
        List<WriteStop> writeStops) {
    /** Smaller backlogs are normal under load. Bytes. */
    private static final long MIN_BACKLOG = 1 << 20;

    /** The share of a move that is done when all new replicas have the data. */
    private static final double FILLED = 0.95;

    /** The progress of a snapshot: bytes that the receiver has, and all bytes. */
    public record Sending(long held, long total) {}

    /** Describes the backlog of a member as part of a sentence. Returns an empty text if the backlog is small. */
    public String unappliedText(String member) {
        Long bytes = unapplied.get(member);
        if (bytes != null && bytes == Long.MAX_VALUE) {
            return "accepts no more entries because the memory of its server is exhausted: delete data or give the server a larger"
                    + " heap";
        }
        return bytes == null ? "" : String.format(Locale.ROOT, "has %.1f MiB to apply", bytes / (double) (1 << 20));
    }

    public static ReplicaStatus of(RespValue row) {
        Fields fields = Fields.of(row);
        Map<String, Long> members = new LinkedHashMap<>();
        Map<String, String> roles = new LinkedHashMap<>();
        Map<String, Long> unapplied = new LinkedHashMap<>();
        for (List<RespValue> member : rows(fields, "members")) {
            String address = member.get(0).asText();
            members.put(address, member.get(1).asLong());
            roles.put(address, member.get(2).asText());
            long bytes = member.size() > 3 ? member.get(3).asLong() : 0;
            if (bytes >= MIN_BACKLOG) {
                unapplied.put(address, bytes);
            }
        }
        Map<String, Sending> sending = new LinkedHashMap<>();
        rows(fields, "sending")
                .forEach(transfer -> sending.put(
                        transfer.get(0).asText(),
                        new Sending(transfer.get(1).asLong(), transfer.get(2).asLong())));
        return new ReplicaStatus(
                (int) fields.number("shard"),
                text(fields, "role"),
                fields.number("term"),
                fields.text("preferred-leader"),
                fields.number("commit"),
                fields.number("last"),
                members,
                roles,
                sending,
                unapplied,
                fields.get("requests").isNull() ? 0 : fields.number("requests"), // Older releases do not send it.
                fields.number("keys"),
                flag(fields, "waits-for-disk"),
                fields.get("long-write").isNull() ? "" : text(fields, "long-write"),
                flag(fields, "disk-nearly-full"),
                text(fields, "state"),
                text(fields, "move"),
                text(fields, "zone"),
                number(fields, "slots", 0),
                number(fields, "middle", -1),
                text(fields, "migration"),
                ShardLocks.of(fields),
                number(fields, "shared-database", -1),
                number(fields, "frozen-database", -1),
                fields.get("clock-lead-ms").isNull() ? 0 : fields.number("clock-lead-ms"),
                fields.get("write-stops").isNull() ? List.of() : fields.list("write-stops", WriteStop::of));
    }

    private static List<List<RespValue>> rows(Fields fields, String name) {
        return fields.get(name).isNull() ? List.of() : fields.list(name, RespValue::asList);
    }

    private static int number(Fields fields, String name, int otherwise) {
        return fields.get(name).isNull() ? otherwise : (int) fields.number(name);
    }

    private static boolean flag(Fields fields, String name) {
        return !fields.get(name).isNull() && fields.number(name) > 0;
    }

    private static String text(Fields fields, String name) {
        return Objects.requireNonNullElse(fields.text(name), "");
    }

    public boolean leads() {
        return role.equalsIgnoreCase("leader");
    }

    /** Returns whether the replica has failed or is closed. {@link #state} contains the reason. */
    public boolean hasFailed() {
        return state.startsWith("failed: ") || isClosed();
    }

    /** Returns whether the replica does not fit the heap of its server. {@link #state} contains the figures. */
    public boolean isClosed() {
        return state.startsWith("closed: ");
    }

    public boolean serves() {
        return leads() && state.equals("serving");
    }

    /** Returns whether the replica serves or follows a leader. */
    public boolean takesPart() {
        return serves() || state.equals("following");
    }

    /** Returns the voters of the old or of the new configuration. The two differ only during a joint configuration. */
    public List<String> voters(boolean old) {
        String other = old ? "joining" : "leaving";
        return members.keySet().stream()
                .filter(member -> !"learner".equals(roles.get(member)) && !other.equals(roles.get(member)))
                .toList();
    }

    /** Returns whether exactly these servers are voters and no change is pending. */
    public boolean isAt(Collection<String> servers) {
        return roles.values().stream().allMatch("voter"::equals)
                && roles.keySet().equals(Set.copyOf(servers));
    }

    /** Returns the progress of a pending move to {@code servers}, from 0 to 1. Most of a move is copying the data. */
    public double moved(Collection<String> servers) {
        return FILLED * servers.stream().mapToDouble(this::filled).average().orElse(0);
    }

    private double filled(String member) {
        if (!"learner".equals(roles.get(member))) {
            return roles.containsKey(member) ? 1 : 0;
        }
        Sending transfer = sending.get(member);
        if (transfer != null && transfer.total() > 0) {
            return (double) transfer.held() / transfer.total();
        }
        return members.getOrDefault(member, 0L) > 0 ? 1 : 0;
    }

    /** Returns how many entries a member is behind. For an unknown match index this is the whole log. */
    public long lag(String member) {
        return Math.max(0, last - Math.max(0, members.getOrDefault(member, 0L)));
    }

    /** Returns how many entries the slowest member is behind. */
    public long lag() {
        return members.keySet().stream().mapToLong(this::lag).max().orElse(0);
    }
}
