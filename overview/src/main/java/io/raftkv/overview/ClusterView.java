package io.raftkv.overview;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.StopText;
import io.raftkv.protocol.WriteStop;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The shard map and the replies of the servers about their replicas, read at about the same time. Addresses have the form of {@link
 * HostPort#toString}.
 *
 * <p>Threads: immutable.
 *
 * @param slots by shard, the leader that clients are sent to; null or absent without a leader
 * @param replicas by server
 * @param silent the servers without a reply, with the reason
 */
public record ClusterView(
        ShardMap map,
        List<@Nullable String> slots,
        Map<String, List<ReplicaStatus>> replicas,
        Map<String, String> silent) {
    /** One shard, with the servers and hash slots that the map assigns, and the status that its leader reports. */
    public record Shard(
            int number,
            int gid,
            List<String> servers,
            List<SlotRange> ranges,
            @Nullable String leader,
            @Nullable ReplicaStatus status) {
        /** Returns the number of hash slots. */
        public int slots() {
            return ranges.stream().mapToInt(SlotRange::size).sum();
        }

        /** Returns the hash slots in the form {@code 0-99,105}, or {@code none}. */
        public String rangesText() {
            return ranges.isEmpty()
                    ? "none"
                    : ranges.stream().map(SlotRange::text).collect(Collectors.joining(","));
        }

        public boolean serves() {
            return status != null && status.serves();
        }

        /** Returns whether the shard serves, on exactly the servers that the map assigns, and its leader plans no move by another map. */
        public boolean isInPlace() {
            return status != null
                    && status.serves()
                    && status.isAt(servers)
                    && status.move().isEmpty();
        }
    }

    /** Reads the map from the coordinator, and the status of all servers that have or should have a shard. */
    public static ClusterView read(CoordinatorClient coordinator, ReplicaReader servers) {
        ShardMap map = coordinator.query();
        Map<Long, String> addresses = new TreeMap<>();
        coordinator.servers().forEach((address, id) -> addresses.put(id, address));
        Map<Integer, Collection<Long>> holders = new HashMap<>();
        coordinator
                .genesis()
                .forEach(first -> holders.put(
                        first.shard(),
                        first.voters().stream().map(Genesis.Voter::server).toList()));
        coordinator
                .placements()
                .forEach(later -> holders.put(later.shard(), later.voters().keySet()));
        addresses
                .keySet()
                .retainAll(holders.values().stream().flatMap(Collection::stream).collect(Collectors.toSet()));
        return servers.read(map, coordinator.slots(ShardRouting.SERVICE), addresses.values())
                .join();
    }

    /** Reads the status of all servers that a node's reply names. The map may be older than that of {@link #read(CoordinatorClient, ReplicaReader)}. */
    public static CompletableFuture<ClusterView> read(ShardRouting routing, ReplicaReader servers) {
        // A shard that moves may still have its leader on a server outside of the map.
        List<String> leaders = routing.slots().stream()
                .filter(Objects::nonNull)
                .map(HostPort::parseOrNull)
                .filter(Objects::nonNull)
                .map(HostPort::toString)
                .toList();
        return servers.read(routing.map(), routing.slots(), leaders);
    }

    /** Returns the addresses in the form of {@link HostPort#toString}. */
    public static List<String> normalized(List<String> servers) {
        return servers.stream().map(server -> HostPort.parse(server).toString()).toList();
    }

    /** Returns the group of a server, or 0 if the map names the server in none. */
    public int groupOf(String server) {
        return map.groups().entrySet().stream()
                .filter(group -> normalized(group.getValue()).contains(server))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(0);
    }

    /** Returns the zone of a server; empty if it has none, has no replica or does not reply. */
    public String zoneOf(String server) {
        return replicas.getOrDefault(server, List.of()).stream()
                .map(ReplicaStatus::zone)
                .filter(zone -> !zone.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** Returns the database of the plain port that shows the keys of the cluster, or -1. */
    public int sharedDatabase() {
        return replicas.values().stream()
                .flatMap(List::stream)
                .mapToInt(ReplicaStatus::sharedDatabase)
                .max()
                .orElse(-1);
    }

    /** Returns all shards in the order of their numbers. */
    public List<Shard> shards() {
        Map<Integer, Map.Entry<String, ReplicaStatus>> leaders = new HashMap<>();
        replicas.forEach((server, rows) -> rows.stream()
                .filter(ReplicaStatus::leads)
                // A leader that was replaced and has not noticed it yet has the lower term.
                .forEach(row -> leaders.merge(
                        row.shard(),
                        Map.entry(server, row),
                        (one, other) -> one.getValue().term() < row.term() ? other : one)));
        Map<Integer, List<SlotRange>> ranges =
                map.owners().runs().stream().collect(Collectors.groupingBy(SlotRange::shard));
        List<Shard> shards = new ArrayList<>();
        for (int i = 0; i < map.shards(); i++) {
            Map.Entry<String, ReplicaStatus> leader = leaders.get(i);
            shards.add(new Shard(
                    i,
                    map.gids().get(i),
                    normalized(map.serversOf(i)),
                    ranges.getOrDefault(i, List.of()),
                    leader == null ? null : leader.getKey(),
                    leader == null ? null : leader.getValue()));
        }
        return shards;
    }

    /** Returns the shard of a hash slot. While the slot migrates, this is the source. */
    public Shard shardOf(int slot) {
        return shards().get(map.owners().shardOf(slot));
    }

    /** Returns the hash slots that each leader may serve. A slot that migrates counts for the leaders of both shards. */
    public Map<String, BitSet> slotsByLeader() {
        Map<String, BitSet> slots = new TreeMap<>();
        for (Shard shard : shards()) {
            if (shard.leader() != null) {
                BitSet led = slots.computeIfAbsent(shard.leader(), leader -> new BitSet());
                shard.ranges().forEach(range -> led.set(range.first(), range.last() + 1));
                Migration migration = map.layout().migrationOf(shard.number());
                if (migration != null && migration.target() == shard.number()) {
                    led.or(migration.slotsLeft(map.owners()));
                }
            }
        }
        return slots;
    }

    /** Returns the slot at which a split halves the data of a shard, or else its slots; -1 if it has fewer than two. */
    public int middleOf(int shard) {
        ReplicaStatus leader =
                shard >= 0 && shard < map.shards() ? shards().get(shard).status() : null;
        return leader != null
                        && map.layout().obstacleToSplit(shard, leader.middle()).isEmpty()
                ? leader.middle()
                : map.owners().middleOf(shard);
    }

    /** Returns the hash slots of a shard, and its split or merge if there is one, for a JSON document. */
    public Map<String, Object> slotFields(Shard shard) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put(
                "ranges",
                shard.ranges().stream()
                        .map(range -> List.of(range.first(), range.last()))
                        .toList());
        MigrationProgress migration = MigrationProgress.from(this, shard);
        if (migration != null) {
            fields.put("migration", migration.toFields());
        }
        return fields;
    }

    /** Returns the replicas of a shard, by server. */
    public Map<String, ReplicaStatus> replicas(Shard shard) {
        Map<String, ReplicaStatus> found = new LinkedHashMap<>();
        replicas.forEach((server, rows) ->
                rows.stream().filter(row -> row.shard() == shard.number()).forEach(row -> found.put(server, row)));
        return found;
    }

    /** Returns whether an operator has to act for a shard. */
    public Severity severity(Shard shard) {
        if (!shard.serves()
                || replicas(shard).values().stream().anyMatch(ReplicaStatus::hasFailed)
                || lacksDiskSpace(shard)
                || hasOldLocks(shard)) {
            return Severity.TROUBLE;
        }
        return silentMembers(shard).isEmpty()
                        && waitingForDisk(shard).isEmpty()
                        && withFullDisk(shard).isEmpty()
                        && !hasFrozenDatabase(shard)
                        && writeStopsOf(shard).isEmpty()
                        && !isAhead(shard)
                ? Severity.OK
                : Severity.WARNING;
    }

    private static boolean hasOldLocks(Shard shard) {
        return shard.status() != null && shard.status().locks().areOld();
    }

    private static boolean isAhead(Shard shard) {
        return shard.status() != null && shard.status().clockLeadMs() > 0;
    }

    private static boolean hasFrozenDatabase(Shard shard) {
        return shard.status() != null && shard.status().frozenDatabase() >= 0;
    }

    private static List<WriteStop> writeStopsOf(Shard shard) {
        return shard.status() == null ? List.of() : shard.status().writeStops();
    }

    /** Returns the write stops that the leader of any shard reports. */
    public List<WriteStop> writeStops() {
        return WriteStop.merged(
                shards().stream().flatMap(shard -> writeStopsOf(shard).stream()).toList());
    }

    /** Returns a sentence for each write stop, and one more if an interrupted command has left some shards without any. */
    public List<String> writeStopLines() {
        List<String> lines =
                new ArrayList<>(writeStops().stream().map(StopText::of).toList());
        String open = shards().stream()
                .filter(shard -> shard.serves()
                        && !shard.ranges().isEmpty()
                        && writeStopsOf(shard).isEmpty())
                .map(shard -> Integer.toString(shard.number()))
                .collect(Collectors.joining(", "));
        if (!lines.isEmpty() && !open.isEmpty()) {
            lines.add("these shards still accept writes: " + open + "; repeat the command that was interrupted");
        }
        return lines;
    }

    /** Returns the highest severity of a shard. */
    public Severity severity() {
        return shards().stream()
                .map(this::severity)
                .max(Comparator.naturalOrder())
                .orElse(Severity.OK);
    }

    /** Returns the state of a shard, and which of its servers do not reply although it serves. */
    public String description(Shard shard) {
        String silent = shard.status() == null ? "" : String.join(", ", silentMembers(shard));
        return state(shard) + (silent.isEmpty() ? "" : "; no reply from " + silent);
    }

    /** Returns "serving", or a description of what prevents the shard from serving. */
    public String state(Shard shard) {
        if (shard.gid() == 0) {
            return "no group";
        }
        Map<String, ReplicaStatus> replicas = replicas(shard);
        ReplicaStatus leader = shard.status();
        if (leader == null) {
            String down = String.join(", ", silentMembers(shard));
            String states = replicas.entrySet().stream()
                    .filter(replica -> !replica.getValue().state().isEmpty())
                    .map(replica -> replica.getKey() + ": " + replica.getValue().state())
                    .collect(Collectors.joining(", "));
            return down.isEmpty()
                    ? "no leader" + (states.isEmpty() ? "" : "; " + states)
                    : "no leader; no reply from " + down;
        }
        List<String> state = new ArrayList<>(List.of(leader.state()));
        leader.unapplied().keySet().forEach(member -> state.add(member + " " + leader.unappliedText(member)));
        replicas.forEach((server, replica) -> {
            if (replica.hasFailed()) {
                state.add("the replica on " + server + (replica.isClosed() ? " is " + replica.state() : " failed"));
            }
        });
        List<String> waiting = waitingForDisk(shard);
        if (!waiting.isEmpty()) {
            state.add("writes wait for the disk of " + String.join(", ", waiting));
        }
        if (!leader.longWrite().isEmpty()) {
            state.add("executing " + leader.longWrite());
        }
        List<String> full = withFullDisk(shard);
        if (!full.isEmpty()) {
            state.add("the disk of " + String.join(", ", full) + " is nearly full");
        }
        if (hasOldLocks(shard)) {
            state.add("keys have been locked for " + leader.locks().oldestMs() / 1_000 + " s");
        }
        if (hasFrozenDatabase(shard)) {
            state.add("writes to database " + leader.frozenDatabase() + " wait until it is shared");
        }
        if (!leader.writeStops().isEmpty()) {
            state.add(
                    leader.writeStops().stream().anyMatch(WriteStop::isLasting)
                            ? "writes are stopped"
                            : "writes are paused");
        }
        if (isAhead(shard)) {
            state.add("its time is " + leader.clockLeadMs() / 1_000 + " s ahead of the clock");
        }
        if (!leader.move().isEmpty()) {
            state.add(leader.move());
        }
        MigrationProgress migration = MigrationProgress.from(this, shard);
        if (migration != null) {
            state.add(migration.text());
        } else if (shard.ranges().isEmpty()) {
            state.add(map.layout().migrationOf(shard.number()) == null ? "no slots" : "receiving slots");
        }
        return String.join("; ", state);
    }

    /**
     * Returns why a shard does not serve on the servers that the map assigns, or why clients cannot find it; empty if all is
     * well.
     */
    public String misplaced(Shard shard) {
        if (!shard.isInPlace()) {
            return state(shard);
        }
        return isRegistered(shard) ? "" : "its leader has not registered yet";
    }

    /** Returns whether clients are sent to the leader of the shard. The leader writes its slot after its election. */
    public boolean isRegistered(Shard shard) {
        return shard.number() < slots.size() && String.valueOf(shard.leader()).equals(slots.get(shard.number()));
    }

    /** Returns the servers whose disk is slower than the writes to their replica of the shard. */
    public List<String> waitingForDisk(Shard shard) {
        return serversOf(shard, ReplicaStatus::waitsForDisk);
    }

    /** Returns the servers of the shard whose disk is nearly full. */
    public List<String> withFullDisk(Shard shard) {
        return serversOf(shard, ReplicaStatus::isDiskNearlyFull);
    }

    /** Returns whether the shard refuses new data, because each majority needs a server whose disk is nearly full. */
    boolean lacksDiskSpace(Shard shard) {
        ReplicaStatus leader = shard.status();
        if (leader == null || withFullDisk(shard).isEmpty()) {
            return false;
        }
        List<String> voters = leader.voters(false);
        List<String> able = serversOf(shard, replica -> !replica.isDiskNearlyFull());
        return voters.stream().filter(able::contains).count() <= voters.size() / 2;
    }

    private List<String> serversOf(Shard shard, Predicate<ReplicaStatus> condition) {
        return replicas(shard).entrySet().stream()
                .filter(replica -> condition.test(replica.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the members of the shard that do not reply. Without a leader, the assigned servers count as the members. */
    public List<String> silentMembers(Shard shard) {
        Collection<String> members = shard.status() == null
                ? shard.servers()
                : shard.status().members().keySet();
        return silent.keySet().stream().filter(members::contains).toList();
    }
}
