package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.coordinator.state.Command;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.KeySlot;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Splits of a simulated server, in situations that random runs do not reach or cannot judge. The key a moves to shard 1. */
@ExtendWith(QuietLog.class)
class SplitScenariosTest {
    private final SimulatedCluster cluster =
            new SimulatedCluster(new SimWorld(1, null), 1, 1, DatabaseLayout.SPREAD, Migrator.Sizes.DEFAULT);
    private final SimulatedConnection client = connect(false);

    private SimulatedConnection connect(boolean isPlain) {
        cluster.await("no leader", () -> cluster.server(1).leadsAll());
        return cluster.server(1).connect(isPlain);
    }

    private RespValue call(SimulatedConnection connection, String command) {
        List<RespValue> replies = new ArrayList<>();
        connection.send(command, replies::add);
        cluster.await(command + " gets no reply", () -> !replies.isEmpty());
        return replies.get(0);
    }

    private void split() {
        cluster.coordinator.execute(new Command.SplitShard(0, KeySlot.SLOTS / 2));
        cluster.awaitMigrations();
        assertThat(cluster.coordinator.layout().owners().shardOf(KeySlot.of("a")))
                .isOne();
    }

    private <T> T read(int shard, Function<View, T> query) {
        SimulatedServer.Replica replica = cluster.replicas(shard).get(0);
        return replica.thread().ask(() -> query.apply(replica.shard().engine().read(0, Long.MIN_VALUE)));
    }

    private long versionIn(int shard) {
        return read(shard, view -> view.version(Key.of("a")));
    }

    @Test
    void aSpreadDatabaseStaysInItsShard() {
        SimulatedConnection plain = connect(true);
        call(plain, "SELECT 1");
        call(plain, "SET a 1");
        split();
        assertThat(call(plain, "GET a")).as("the key of database 1").isEqualTo(RespValue.bulk("1"));
    }

    @Test
    void execFailsIfAChangedKeyHasTheWatchedVersionInAnotherShard() {
        for (int i = 0; i < 20; i++) {
            call(client, "SET a old");
        }
        SimulatedConnection watcher = connect(false);
        call(watcher, "WATCH a");
        long watched = versionIn(0);
        split();
        while (versionIn(1) < watched) {
            call(client, "SET a changed");
        }
        assertThat(versionIn(1)).isEqualTo(watched);

        call(watcher, "MULTI");
        call(watcher, "SET a new");
        assertThat(call(watcher, "EXEC")).as("the reply to EXEC").isEqualTo(RespValue.nullArray());
    }

    @Test
    void aBlockedClientFollowsItsKey() {
        List<RespValue> popped = new ArrayList<>();
        connect(false).send("BLPOP a 0", popped::add);
        cluster.await(
                "BLPOP does not wait", () -> cluster.leader(0).orElseThrow().blockedRequests() == 1);
        split();
        call(client, "RPUSH a 1");
        cluster.await("the blocked client gets nothing", () -> !popped.isEmpty());
        assertThat(popped.get(0).asList(RespValue::asText)).containsExactly("a", "1");
    }

    @Test
    void pipelinedWritesKeepTheirOrderWhileTheirSlotMoves() {
        List<Long> sent = new ArrayList<>();
        List<Long> counted = new ArrayList<>();
        cluster.coordinator.execute(new Command.SplitShard(0, KeySlot.SLOTS / 2));
        while (!cluster.coordinator.layout().migrations().isEmpty()) {
            sent.add(sent.size() + 1L);
            client.send("INCR a", reply -> counted.add(reply.asLong()));
            cluster.world.run(SimWorld.millis(0.2));
        }

        cluster.await("a write gets no reply", () -> counted.size() == sent.size());

        assertThat(counted).as("the order of the writes").isEqualTo(sent);
    }

    @Test
    void aCachedKeyIsInvalidated() {
        call(client, "SET a old");
        SimulatedConnection reader = connect(false);
        call(reader, "CLIENT TRACKING ON");
        call(reader, "GET a");
        split();
        call(client, "SET a new");
        cluster.await("the cache stays stale", () -> !reader.messages.isEmpty());
        assertThat(reader.messages).containsExactly(RespValue.push("invalidate", RespValue.array(RespValue.bulk("a"))));
    }

    @Test
    void scriptsThatAreLoadedDuringASplitReachTheNewShard() {
        cluster.coordinator.execute(new Command.SplitShard(0, KeySlot.SLOTS / 2));
        List<String> names = new ArrayList<>();
        while (!cluster.coordinator.layout().migrations().isEmpty()) {
            names.add(call(client, "SCRIPT LOAD return(" + names.size() + ")").asText());
        }
        for (int i = 0; i < names.size(); i++) {
            assertThat(call(client, "EVALSHA " + names.get(i) + " 1 a")).isEqualTo(RespValue.integer(i));
        }
    }

    /** An older copy of the only disk has the effect of {@code log recover} on both shards. */
    @Test
    void shardsThatHaveLostASplitFollowTheMap() {
        call(client, "SET a old");
        SimDisk.Image beforeTheSplit = cluster.disk(1).image();
        split();
        cluster.await(
                "the map does not arrive", () -> cluster.server(1).table.state().equals(cluster.coordinator.state()));
        cluster.crash(1);
        cluster.disk(1).restore(beforeTheSplit);
        cluster.restart(1);

        SimulatedConnection again = connect(false);
        cluster.await("the logs disagree with the map", () -> cluster.server(1).table.groups().stream()
                .allMatch(shard -> shard.ownership()
                        .owners()
                        .equals(cluster.coordinator.layout().owners())));
        assertThat(read(0, View::size)).isZero();
        assertThat(call(again, "SET a new")).isEqualTo(RespValue.ok());
    }
}
