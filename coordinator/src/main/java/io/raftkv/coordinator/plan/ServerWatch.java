package io.raftkv.coordinator.plan;

import io.raftkv.coordinator.state.Inventory;
import io.raftkv.protocol.ServerReport;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Turns the reports of the KV servers into {@link Evidence}.
 *
 * <p>A server is <em>dead</em> while it has no session with the coordinator, and each shard of its group has a leader that gets no reply from
 * it. A missing report is no evidence. So no server is dead for a coordinator that is cut off, and the time starts again afterwards.
 *
 * <p>Threads: one. Times are those of a monotonic clock, in ms.
 */
public final class ServerWatch {
    private static final long REPORT_VALID_MS = 3L * ServerReport.INTERVAL_MS;

    /** A refused server stops, and reports only once for each start. Kubernetes waits up to five minutes between two starts. */
    private static final long CLAIM_VALID_MS = 360_000;

    private record Seen(ServerReport.Shard shard, long timeMs) {}

    /** Another server at the same address has a time of its own. */
    private record Identity(String address, long id) {}

    private final Map<Integer, Seen> shards = new HashMap<>();

    /** @param isRepeated whether the server had reported before. After a single start by hand, nothing would take the address */
    private record Reporter(long id, String zone, long timeMs, boolean isRepeated) {}

    /** The last one at each address. */
    private final Map<String, Reporter> reporters = new HashMap<>();

    private Map<Identity, Long> deadSinceMs = Map.of();

    /** Notes a report. That of a former leader does not replace a valid one of its successor. */
    public void add(ServerReport report, long nowMs) {
        reporters.compute(
                report.address().toString(),
                (address, last) -> new Reporter(
                        report.server(), report.zone(), nowMs, last != null && last.id() == report.server()));
        for (ServerReport.Shard shard : report.led()) {
            Seen known = shards.get(shard.number());
            if (known == null || known.shard().term() <= shard.term()) {
                shards.put(shard.number(), new Seen(shard, nowMs));
            }
        }
    }

    /** Returns the present evidence. Must be called more often than servers report. */
    public Evidence update(Inventory cluster, long nowMs) {
        shards.values().removeIf(seen -> nowMs - seen.timeMs() > REPORT_VALID_MS);
        reporters.values().removeIf(last -> nowMs - last.timeMs() > CLAIM_VALID_MS);
        Set<Long> replying = new HashSet<>();
        shards.values().forEach(seen -> replying.addAll(seen.shard().replying()));

        Map<Identity, Long> since = new HashMap<>();
        Map<String, Long> deadMs = new HashMap<>();
        Map<String, String> claimed = new HashMap<>();
        for (Inventory.Server server : cluster.servers().values()) {
            if (server.isMissing(replying) && areLed(cluster.shardsOf(server.gid()))) {
                Identity identity = new Identity(server.address(), server.id());
                long beginMs = deadSinceMs.getOrDefault(identity, nowMs);
                since.put(identity, beginMs);
                deadMs.put(server.address(), nowMs - beginMs);
                Reporter last = reporters.get(server.address());
                if (last != null
                        && last.isRepeated()
                        && last.timeMs() >= beginMs
                        && server.id() != 0
                        && server.id() != last.id()) {
                    claimed.put(server.address(), last.zone());
                }
            }
        }
        deadSinceMs = since;
        return new Evidence(Set.copyOf(shards.keySet()), replying, deadMs, claimed);
    }

    /** Returns a version of the map whose servers a shard has reached, as its leader reports; 0 for none. */
    public long reachedVersion(int shard) {
        Seen seen = shards.get(shard);
        return seen == null ? 0 : seen.shard().reachedVersion();
    }

    private boolean areLed(List<Integer> numbers) {
        return !numbers.isEmpty() && shards.keySet().containsAll(numbers);
    }
}
