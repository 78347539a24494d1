package io.raftkv.kvserver.survey;

import io.raftkv.kvserver.cluster.ServerReporter;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.migration.Migrator;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.ServerLoad;
import io.raftkv.protocol.ShardLoad;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Measures this server, and the shards that it leads.
 *
 * <p>Threads: the control thread.
 */
public final class ServerSurvey implements ServerReporter.Survey {

    /** The overhead of the data is the lowest of so many measurements. A snapshot or a compaction raises it for a while. */
    private static final int KEPT_OVERHEADS = 30;

    private final LocalShards local;
    private final ShardTable table;
    private final Migrator.Sizes limits;
    private final @Nullable Path disk;
    private final Traffic traffic;
    private final LoopTimes loops = new LoopTimes();
    private final Map<ShardGroup, ShardSurvey> shards = new HashMap<>();
    private final Deque<Double> overheads = new ArrayDeque<>();
    private long lastNanos = System.nanoTime();

    /** @param disk the data folder if the shards are on disk, otherwise null */
    public ServerSurvey(
            LocalShards local,
            CommandStatistics statistics,
            Iterable<? extends Executor> eventLoops,
            Migrator.Sizes limits,
            @Nullable Path disk) {
        this.local = local;
        this.table = local.table;
        this.limits = limits;
        this.disk = disk;
        this.traffic = new Traffic(statistics);
        eventLoops.forEach(loop -> loop.execute(loops::addCurrentThread));
    }

    @Override
    public ServerLoad measure(List<ShardGroup> led, BiConsumer<ShardGroup, ShardLoad> loads) {
        long now = System.nanoTime();
        double seconds = Math.max(1, now - lastNanos) / 1e9;
        lastNanos = now;
        traffic.update(seconds);
        shards.keySet().retainAll(Set.copyOf(led));
        for (ShardGroup shard : led) {
            loads.accept(
                    shard,
                    shards.computeIfAbsent(shard, added -> new ShardSurvey(added, limits, loops))
                            .measure(seconds, traffic));
        }
        List<ShardGroup> replicas = table.groups();
        long data = replicas.stream().mapToLong(shard -> shard.engine().bytes()).sum();
        long used = disk == null
                ? replicas.stream().mapToLong(ShardGroup::heapBytes).sum()
                : local.disk.status().dataBytes();
        long capacity =
                disk == null ? local.memory.dataLimit() : used + disk.toFile().getUsableSpace();
        return new ServerLoad(Math.max(1, capacity), lasting(used, data), data, disk != null, loops.cores(), (int)
                (loops.takeNanos() / 1e6 / seconds));
    }

    private long lasting(long usedBytes, long dataBytes) {
        if (dataBytes < ServerLoad.LEAST_DATA_BYTES) {
            overheads.clear();
            return usedBytes;
        }
        overheads.add((double) usedBytes / dataBytes);
        if (overheads.size() > KEPT_OVERHEADS) {
            overheads.remove();
        }
        return Math.round(Collections.min(overheads) * dataBytes);
    }
}
