package io.raftkv.coordinator.plan;

import io.raftkv.coordinator.state.Inventory;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ServerLoad;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.ShardLoad;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the reports of the KV servers into the {@link GroupUse} of each group.
 *
 * <p>Servers measure the CPU time of their loops, and count the requests of each shard. The busy time of a shard is its share of its leader's
 * time, by requests. A leader also follows other shards, so that is limited to the shard's share of the time of the whole group.
 *
 * <p>Threads: one. Times are those of a monotonic clock, in ms.
 */
public final class LoadWatch {
    /** A shard runs on one loop, so it must be split well before it needs a whole core. */
    static final double BUSY_CORES = 0.5;

    /** After this time, the average of a busy time has all but forgotten a change. */
    static final long AVERAGE_MS = 60_000;

    private static final long REPORT_VALID_MS = 3L * ServerReport.INTERVAL_MS;

    /** @param requests per second, of all shards that the server leads */
    private record Server(String address, ServerLoad load, long requests, long timeMs) {}

    private record Seen(ShardLoad load, long term, Server leader) {}

    /** @param sinceMs when the average rose above {@link #BUSY_CORES} */
    private record Busy(double cores, long timeMs, long sinceMs) {
        Busy then(double measured, long nowMs) {
            double average = measured + (cores - measured) * Math.exp(-3.0 * (nowMs - timeMs) / AVERAGE_MS);
            return new Busy(average, nowMs, cores > BUSY_CORES ? sinceMs : nowMs);
        }
    }

    /** @param shards a change of these shows an action that has begun and ended between two updates */
    private record Calm(List<Integer> shards, long sinceMs) {}

    private final Map<Long, Server> servers = new HashMap<>();
    private final Map<Integer, Seen> shards = new HashMap<>();
    private final Map<Integer, Busy> busy = new HashMap<>();
    private final Map<Integer, Calm> calm = new HashMap<>();

    /** Notes a report. That of a former leader does not replace a valid one of its successor. */
    public void add(ServerReport report, long nowMs) {
        if (report.load() == null) {
            return;
        }
        long requests = report.led().stream()
                .mapToLong(shard -> shard.load() == null ? 0 : shard.load().requests())
                .sum();
        Server server = new Server(report.address().toString(), report.load(), requests, nowMs);
        servers.put(report.server(), server);
        for (ServerReport.Shard shard : report.led()) {
            Seen known = shards.get(shard.number());
            if (shard.load() != null && (known == null || known.term() <= shard.term())) {
                shards.put(shard.number(), new Seen(shard.load(), shard.term(), server));
            }
        }
    }

    /** Returns the present use of all groups. Must be called more often than servers report. */
    public List<GroupUse> update(Inventory cluster, long nowMs) {
        dropOldReports(nowMs);
        busy.keySet().retainAll(shards.keySet());
        calm.keySet().retainAll(cluster.shards().keySet());
        Set<Integer> unused = Set.copyOf(cluster.map().layout().unused());
        Map<Integer, String> actions = actions(cluster);
        List<GroupUse> groups = new ArrayList<>();
        cluster.shards().forEach((gid, all) -> {
            List<Integer> used =
                    all.stream().filter(shard -> !unused.contains(shard)).toList();
            groups.add(useOf(gid, cluster.group(gid), used, actions.get(gid), nowMs));
        });
        return groups;
    }

    private void dropOldReports(long nowMs) {
        servers.values().removeIf(server -> nowMs - server.timeMs() > REPORT_VALID_MS);
        shards.values().removeIf(seen -> nowMs - seen.leader().timeMs() > REPORT_VALID_MS);
    }

    /** Returns the capacities and sizes of the recent reports. */
    public Room room(Inventory cluster, long nowMs) {
        dropOldReports(nowMs);
        Map<Long, ServerLoad> loads = new HashMap<>();
        Map<String, Server> claimants = new HashMap<>();
        servers.forEach((id, server) -> {
            loads.put(id, server.load());
            Inventory.Server bound = cluster.servers().get(server.address());
            if (bound != null && bound.id() != 0 && bound.id() != id) {
                claimants.merge(server.address(), server, (one, other) -> one.timeMs() > other.timeMs() ? one : other);
            }
        });
        return new Room(loads, mapValues(claimants, Server::load), mapValues(shards, seen -> seen.load()
                .size()));
    }

    private static <K, A, B> Map<K, B> mapValues(Map<K, A> map, Function<A, B> change) {
        return map.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, row -> change.apply(row.getValue())));
    }

    /** Returns by group what is in progress there. A move concerns the group that it leaves too. */
    private static Map<Integer, String> actions(Inventory cluster) {
        Map<Integer, String> actions = new HashMap<>();
        Set<Long> leaving = new HashSet<>();
        for (int gid : cluster.shards().keySet()) {
            for (Set<Long> voters : cluster.movingTo(gid)) {
                actions.put(gid, "the end of a move");
                leaving.addAll(voters);
            }
        }
        cluster.servers().values().stream()
                .filter(server -> leaving.contains(server.id()))
                .forEach(server -> actions.put(server.gid(), "the end of a move"));
        for (Migration migration : cluster.map().layout().migrations()) {
            actions.put(cluster.map().gids().get(migration.source()), "the end of the " + migration.text());
        }
        return actions;
    }

    private GroupUse useOf(
            int gid, List<Inventory.Server> members, List<Integer> numbers, @Nullable String action, long nowMs) {
        Calm last = calm.get(gid);
        long calmSinceMs = action == null && last != null && last.shards().equals(numbers) ? last.sinceMs() : nowMs;
        calm.put(gid, new Calm(numbers, calmSinceMs));
        long calmMs = nowMs - calmSinceMs;

        List<Server> reporting = members.stream()
                .flatMap(member -> Stream.ofNullable(servers.get(member.id())))
                .toList();
        List<GroupUse.Shard> reported = shardsOf(numbers, reporting, nowMs);
        Optional<Server> smallest = reporting.stream()
                .max(Comparator.comparingDouble(
                        server -> server.load().overhead() / server.load().capacityBytes()));
        return new GroupUse(
                gid,
                reported,
                reported.stream().mapToLong(shard -> shard.load().bytes()).sum(),
                smallest.map(server -> server.load().capacityBytes()).orElse(Long.MAX_VALUE),
                smallest.map(server -> server.load().overhead()).orElse(1.0),
                reporting.stream().allMatch(server -> server.load().isOnDisk()),
                Math.max(
                        1,
                        reporting.stream()
                                .mapToInt(server -> server.load().cores())
                                .sum()),
                reported.stream().mapToDouble(GroupUse.Shard::busy).sum(),
                calmMs,
                action != null ? action : missingReport(members, numbers, calmMs));
    }

    private String missingReport(List<Inventory.Server> members, List<Integer> numbers, long calmMs) {
        return Stream.concat(
                        members.stream()
                                .filter(member -> !member.isUp() || !servers.containsKey(member.id()))
                                .map(member -> "a report of " + member.address()),
                        numbers.stream()
                                .filter(shard -> !shards.containsKey(shard))
                                .map(shard -> "a leader of shard " + shard))
                .findFirst()
                .orElse(calmMs <= REPORT_VALID_MS ? "new reports" : "");
    }

    private List<GroupUse.Shard> shardsOf(List<Integer> numbers, List<Server> group, long nowMs) {
        double msPerRequest = (double) group.stream()
                        .mapToLong(server -> server.load().busyMs())
                        .sum()
                / Math.max(1, group.stream().mapToLong(Server::requests).sum());
        List<GroupUse.Shard> reported = new ArrayList<>();
        for (int number : numbers) {
            Seen seen = shards.get(number);
            if (seen != null) {
                double atLeader = (double) seen.leader().load().busyMs()
                        / Math.max(1, seen.leader().requests());
                double cores = seen.load().requests() * Math.min(atLeader, msPerRequest) / 1_000;
                Busy average =
                        busy.merge(number, new Busy(cores, nowMs, nowMs), (before, first) -> before.then(cores, nowMs));
                reported.add(new GroupUse.Shard(
                        number,
                        seen.load(),
                        average.cores(),
                        average.cores() > BUSY_CORES ? nowMs - average.sinceMs() : -1));
            }
        }
        return reported;
    }
}
