package io.raftkv.kvserver.admin;

import io.raftkv.admin.Metrics;
import io.raftkv.kvserver.engine.DiskStatus;

/**
 * Adds the metrics of the shards on disk. They are also present if all shards are in memory, because a missing value cannot trigger an alert.
 *
 * <p>Threads: any; no state.
 */
final class DiskMetrics {
    private DiskMetrics() {}

    static void add(Metrics metrics, DiskStatus disk) {
        metrics.gauge("raftkv_disk_shards", "Shards that this server keeps on disk.", disk.shards());
        metrics.gauge("raftkv_disk_data_bytes", "Space that the data of shards take on disk.", disk.dataBytes());
        metrics.gauge(
                "raftkv_disk_pending_compaction_bytes",
                "Data that RocksDB still has to compact.",
                disk.compactionBytes());
        metrics.gauge("raftkv_disk_cache_bytes", "Memory for pages of shards on disk.", disk.cacheBytes());
        metrics.counter("raftkv_disk_cache_hits_total", "Pages that were found in memory.", disk.hits());
        metrics.counter("raftkv_disk_cache_misses_total", "Pages that were read from disk.", disk.misses());
        metrics.counter(
                "raftkv_disk_write_waits_total",
                "How often a write waited until the disk had stored earlier ones.",
                disk.waits());
        metrics.counter(
                "raftkv_disk_write_wait_seconds_total",
                "Time that writes waited for the disk, summed over the shards.",
                disk.waitedNanos() / 1e9);
    }
}
