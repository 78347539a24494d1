package io.raftkv.cli.bench;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.Moved;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The servers that receive the load. In a RaftKV cluster, commands go to the leader of the key's shard. The slots of the coordinator
 * and MOVED errors contain the addresses of the leaders. A Redis server counts as the leader of a single shard.
 *
 * <p>Threads: any.
 */
final class Target implements AutoCloseable {
    private final Map<Integer, HostPort> leaders;
    private final List<HostPort> servers;
    private final int waitReplicas;
    private final @Nullable CoordinatorClient coordinator;
    private final AtomicBoolean isAsking = new AtomicBoolean();
    private volatile SlotOwners owners;

    private Target(
            Map<Integer, HostPort> leaders,
            SlotOwners owners,
            List<HostPort> servers,
            int waitReplicas,
            @Nullable CoordinatorClient coordinator) {
        this.leaders = new ConcurrentHashMap<>(leaders);
        this.owners = owners;
        this.servers = servers;
        this.waitReplicas = waitReplicas;
        this.coordinator = coordinator;
    }

    /** @param waitReplicas the number of replicas for WAIT, which follows each batch of writes; 0: WAIT is not sent */
    static Target redis(HostPort server, int waitReplicas) {
        return new Target(Map.of(0, server), SlotOwners.founding(1), List.of(server), waitReplicas, null);
    }

    /**
     * Reads the leaders from the coordinator.
     *
     * @throws IllegalStateException if a shard has no leader
     */
    static Target cluster(ClientConfig config) {
        CoordinatorClient coordinator = CoordinatorClient.open(config);
        try {
            SlotOwners owners = coordinator.query().owners();
            List<@Nullable String> slots = coordinator.slots(ShardRouting.SERVICE);
            Map<Integer, HostPort> leaders = new HashMap<>();
            for (SlotRange run : owners.runs()) {
                String leader = run.shard() < slots.size() ? slots.get(run.shard()) : null;
                if (leader == null) {
                    throw new IllegalStateException("shard " + run.shard() + " has no leader; see: raftkv ctl status");
                }
                leaders.put(run.shard(), HostPort.parse(leader));
            }
            List<HostPort> servers =
                    coordinator.servers().keySet().stream().map(HostPort::parse).toList();
            return new Target(leaders, owners, servers, 0, coordinator);
        } catch (RuntimeException e) {
            coordinator.close();
            throw e;
        }
    }

    int waitReplicas() {
        return waitReplicas;
    }

    /** Returns the server for the commands of a key. */
    HostPort serverOf(byte[] key) {
        return leaders.computeIfAbsent(shardOf(key), added -> servers.get(0)); // Its MOVED names the leader.
    }

    /** Handles an error reply. A MOVED error contains the new server for the key. */
    void refused(byte[] key, RespValue.Error error) {
        HostPort leader = Moved.target(error, null);
        if (leader != null) {
            leaders.put(shardOf(key), leader);
            askForOwners();
        }
    }

    /** The key may belong to another shard now. One request is on its way at a time. */
    private void askForOwners() {
        if (coordinator != null && isAsking.compareAndSet(false, true)) {
            coordinator.routing(ShardRouting.SERVICE).whenComplete((routing, failure) -> {
                if (failure == null) {
                    owners = owners.merge(routing.map().owners());
                }
                isAsking.set(false);
            });
        }
    }

    /** Handles a lost connection: the next commands of the key go to the next server, whose MOVED error names the leader. */
    void lost(byte[] key, HostPort server) {
        if (!servers.isEmpty()) {
            HostPort other = servers.get((servers.indexOf(server) + 1) % servers.size());
            leaders.replace(shardOf(key), server, other);
        }
    }

    private int shardOf(byte[] key) {
        return owners.shardOf(KeySlot.of(key));
    }

    @Override
    public void close() {
        if (coordinator != null) {
            coordinator.close();
        }
    }
}
