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
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.EntryInfo;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The state machine of the coordinator, without Raft. First voters, leaders and placements are kept beside it. */
final class SimulatedCoordinator {
    private final CoordinatorState machine;
    private final SortedMap<String, Long> servers = new TreeMap<>();
    private final DatabaseLayout databases;
    private final SortedMap<Integer, Genesis> genesis = new TreeMap<>();
    private final SortedMap<Integer, Placement> placements = new TreeMap<>();
    /** By shard: the address of the registered leader, and its term. */
    private final Map<Integer, String> leaders = new TreeMap<>();

    private final Map<Integer, Long> terms = new TreeMap<>();
    private long index;
    private ClusterState state;

    SimulatedCoordinator(int groups, int groupSize, int founders, DatabaseLayout databases) {
        Node self = new Node(1, "coordinator.invalid:1", 0, FeatureLevel.NEWEST);
        this.machine = new CoordinatorState(founders, 0, List.of(self), CoordinatorState.Observer.NONE);
        this.databases = databases;
        SortedMap<Integer, List<String>> members = new TreeMap<>();
        for (int id = 1; id <= groups * groupSize; id++) {
            servers.put(address(id).toString(), (long) id);
            members.computeIfAbsent(1 + (id - 1) / groupSize, gid -> new ArrayList<>())
                    .add(address(id).toString());
        }
        execute(new Command.JoinGroups(members));
    }

    /** The port is the id of the server. */
    static HostPort address(long server) {
        return new HostPort("simulated.invalid", (int) server);
    }

    /** Executes a command, which the coordinator may refuse. */
    RespValue execute(Command command) {
        RespValue reply = machine.apply(new EntryInfo(++index, 0, 0), CommandCodec.encode(command));
        ShardMap map = ShardMap.of(machine.map(-1));
        for (int shard = genesis.size(); shard < map.shards(); shard++) {
            List<Genesis.Voter> voters = map.serversOf(shard).stream()
                    .map(address -> new Genesis.Voter(servers.get(address), Genesis.FIRST, address))
                    .toList();
            genesis.put(shard, new Genesis(shard, Genesis.FIRST, voters, 0));
        }
        publish(map);
        return reply;
    }

    private void publish(ShardMap map) {
        state = new ClusterState(
                "simulation",
                map,
                IntStream.range(0, map.shards()).mapToObj(leaders::get).toList(),
                servers,
                new TreeMap<>(genesis),
                new TreeMap<>(placements),
                UserLines.NONE,
                SettingValues.NONE,
                FeatureLevel.NEWEST,
                databases);
    }

    /** Registers a server for the shards that it leads, unless a later leader has registered. */
    void register(ShardTable table) {
        for (ShardGroup led : table.led()) {
            if (led.view().term() > terms.getOrDefault(led.shard(), 0L)) {
                terms.put(led.shard(), led.view().term());
                leaders.put(led.shard(), table.self().toString());
                publish(state.map());
            }
        }
    }

    void place(Placement reported) {
        placements.merge(reported.shard(), reported, (old, next) -> next.isNewerThan(old) ? next : old);
        publish(state.map());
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
