package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.command.feed.FeedLog;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.migration.SimulatedServer.Replica;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.BitSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Checks the invariants of migrations. */
final class SlotChecks {
    /** The slots of a shard after the entry with an index. */
    private record Applied(long index, Ownership slots) {}

    private final SimulatedCluster cluster;
    private final SimWorld world;
    /** By shard: the latest state that any replica has reached. */
    private final Map<Integer, Applied> latest = new TreeMap<>();

    private final Map<Replica, Long> checkedIndex = new IdentityHashMap<>();

    SlotChecks(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
        int founders = cluster.coordinator.state().shards();
        for (int shard = 0; shard < founders; shard++) {
            latest.put(shard, new Applied(0, Ownership.first(shard, founders)));
        }
    }

    void afterEvent() {
        for (SimulatedServer server : cluster.servers) {
            if (server.process.alive()) {
                server.replicas.values().forEach(replica -> check(server, replica));
            }
        }
    }

    private void check(SimulatedServer server, Replica replica) {
        ShardGroup shard = replica.shard();
        if (shard.group().status().failure() != null) {
            throw world.failure(
                    "a replica has stopped: " + shard.group().status().failure());
        }
        Long index = shard.appliedIndex();
        if (shard.isLoading() || index.equals(checkedIndex.put(replica, index))) {
            return;
        }
        Ownership own = shard.ownership();
        replica.thread()
                .ask(() -> shard.engine().readAll(0, Long.MIN_VALUE).scan(0, Position.END, Integer.MAX_VALUE, key -> {
                    if (own.elsewhere(key.hashSlot()) != null) {
                        throw world.failure("foreign key: " + server.process + " has " + key + " in " + own);
                    }
                }));
        Applied before = latest.getOrDefault(shard.shard(), new Applied(0, null));
        if (index > before.index) {
            latest.put(shard.shard(), new Applied(index, own));
            if (!own.equals(before.slots)) {
                checkOneOwner();
            }
        }
    }

    private void checkOneOwner() {
        BitSet covered = new BitSet();
        for (Applied shard : latest.values()) {
            BitSet served = shard.slots.served();
            if (covered.intersects(served)) {
                throw world.failure("one owner: two shards serve a slot: " + latest);
            }
            covered.or(served);
        }
        latest.values().stream()
                .map(shard -> shard.slots.outgoing())
                .filter(Objects::nonNull)
                .forEach(batch ->
                        covered.set(batch.slots().first(), batch.slots().last() + 1));
        if (covered.cardinality() < KeySlot.SLOTS) {
            throw world.failure("one owner: slot " + covered.nextClearBit(0) + " is nowhere: " + latest);
        }
    }

    /** Checks a cluster without faults, clients and migrations. */
    void atRest() {
        SlotOwners map = cluster.coordinator.layout().owners();
        for (int shard = 0; shard < cluster.coordinator.state().shards(); shard++) {
            int number = shard;
            cluster.await("the replicas of shard " + shard + " do not become equal", () -> areEqual(number));
            ShardGroup replica = cluster.replicas(shard).get(0).shard();
            if (!replica.ownership().served().equals(map.slotsOf(shard))) {
                throw world.failure("the map has " + map + ", but the log " + replica.ownership());
            } else if (replica.engine().size()
                    != replica.keyCount() + replica.engine().size(FeedLog.DATABASE)) {
                throw world.failure("shard " + shard + " keeps keys of a batch");
            }
        }
    }

    private boolean areEqual(int shard) {
        List<Replica> replicas = cluster.replicas(shard);
        return cluster.isInPlace(shard)
                && replicas.stream().anyMatch(replica -> replica.shard().view().ready())
                && replicas.stream()
                                .map(replica -> replica.shard().group().status().lastApplied())
                                .distinct()
                                .count()
                        == 1
                && replicas.stream().noneMatch(replica -> replica.shard().isLoading())
                && replicas.stream()
                                .map(replica -> replica.thread().ask(() -> snapshot(replica)))
                                .distinct()
                                .count()
                        == 1;
    }

    private static Bytes snapshot(Replica replica) {
        try (StateMachine.FrozenState frozen = replica.machine().sessions().freeze()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            frozen.writeTo(out);
            return Bytes.wrap(out.toByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
