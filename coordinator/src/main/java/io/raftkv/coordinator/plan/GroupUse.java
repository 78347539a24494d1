package io.raftkv.coordinator.plan;

import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ShardLoad;
import java.util.List;

/**
 * What a group holds and does, according to the recent reports.
 *
 * <p>Threads: immutable.
 *
 * @param shards those with a report, without the unused ones
 * @param bytes logical bytes of these
 * @param capacityBytes of the server that will be full first
 * @param overhead the bytes that a logical byte takes on this server
 * @param isOnDisk whether all servers keep their shards on disk
 * @param cores of all servers
 * @param busy the cores that the shards keep busy
 * @param calmMs for how long no shard of the group has been split, merged or moved
 * @param waitsFor why no action may begin; empty if one may
 */
public record GroupUse(
        int gid,
        List<Shard> shards,
        long bytes,
        long capacityBytes,
        double overhead,
        boolean isOnDisk,
        int cores,
        double busy,
        long calmMs,
        String waitsFor) {
    /**
     * @param busy in cores, on average
     * @param busyForMs for how long that has been above {@link LoadWatch#BUSY_CORES}; -1 if it is not
     */
    public record Shard(int number, ShardLoad load, double busy, long busyForMs) {}

    /** What a group can run out of. All results are parts of its capacity. */
    enum Resource {
        SPACE("space"),
        CPU("CPU");

        final String text;

        Resource(String text) {
            this.text = text;
        }

        double usedBy(GroupUse group) {
            return this == SPACE ? group.bytes * group.overhead / group.capacityBytes : group.busy / group.cores;
        }

        /** Returns what a shard of one group takes in a group. The overhead follows the data, but another engine may compress less. */
        double takenBy(Shard shard, GroupUse from, GroupUse in) {
            double overhead = from.isOnDisk == in.isOnDisk ? from.overhead : Math.max(1, in.overhead);
            return this == SPACE ? shard.load.bytes() * overhead / in.capacityBytes : shard.busy / in.cores;
        }

        ShardLoad.Cut cutOf(Shard shard) {
            return this == SPACE ? shard.load.bySize() : shard.load.byLoad();
        }

        Resource other() {
            return this == SPACE ? CPU : SPACE;
        }
    }

    /** Returns the row of this group in {@code PLAN}. */
    public Plan.Group summary() {
        return new Plan.Group(
                gid,
                shards.size(),
                bytes,
                percent(Resource.SPACE.usedBy(this)),
                percent(Resource.CPU.usedBy(this)),
                waitsFor);
    }

    static int percent(double part) {
        return (int) Math.round(100 * part);
    }
}
