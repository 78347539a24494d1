package io.raftkv.kvserver.migration;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.HostPort;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.cluster.ClusterState;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.EntryInfo;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The state machine of the coordinator, without Raft, for a cluster with one group of servers. */
final class SimulatedCoordinator {
    private final CoordinatorState machine;
    private final SortedMap<String, Long> servers = new TreeMap<>();
    private final DatabaseLayout databases;
    private long index;
    private ClusterState state;

    SimulatedCoordinator(int serverCount, int founders, DatabaseLayout databases) {
        Node self = new Node(1, "coordinator.invalid:1", 0, FeatureLevel.NEWEST);
        this.machine = new CoordinatorState(founders, 0, List.of(self), CoordinatorState.Observer.NONE);
        this.databases = databases;
        for (long id = 1; id <= serverCount; id++) {
            servers.put(address(id).toString(), id);
        }
        execute(new Command.JoinGroups(new TreeMap<>(Map.of(1, List.copyOf(servers.keySet())))));
    }

    /** The port is the id of the server. */
    static HostPort address(long server) {
        return new HostPort("simulated.invalid", (int) server);
    }

    /** Executes a command, which the coordinator may refuse. */
    RespValue execute(Command command) {
        RespValue reply = machine.apply(new EntryInfo(++index, 0, 0), CommandCodec.encode(command));
        state = new ClusterState(
                "simulation",
                ShardMap.of(machine.map(-1)),
                List.of(),
                servers,
                new TreeMap<>(),
                new TreeMap<>(),
                UserLines.NONE,
                SettingValues.NONE,
                FeatureLevel.NEWEST,
                databases);
        return reply;
    }

    /** Ends the migrations that the leaders of a server have closed. */
    void receiveReports(ShardTable table) {
        for (ShardGroup source : table.led()) {
            Migration migration = table.state().map().layout().migrationOf(source.shard());
            Ownership own = source.ownership();
            if (migration != null && migration.source() == source.shard() && own.closed() >= migration.id()) {
                List<Integer> bounds = own.owners().moved().stream()
                        .filter(range -> range.epoch() == migration.id())
                        .flatMap(range -> Stream.of(range.first(), range.last()))
                        .toList();
                boolean isUnused = own.served().isEmpty() && source.shard() >= table.shardsWithDatabases();
                execute(new Command.EndMigration(migration.id(), isUnused, bounds));
            }
        }
    }

    /** Returns the present state, as a server receives it. */
    ClusterState state() {
        return state;
    }

    SlotLayout layout() {
        return state.map().layout();
    }
}
