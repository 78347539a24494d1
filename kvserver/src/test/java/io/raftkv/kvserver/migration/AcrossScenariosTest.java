package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.Command;
import io.raftkv.kvserver.script.Script;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** One write in three shards, with a fault at a chosen entry. */
@ExtendWith(QuietLog.class)
@Tag("simulation")
@Tag("full")
class AcrossScenariosTest {
    /** Three sessions, two locks, the commit, two ends of locks, and the end of the commit. */
    private static final int ENTRIES = 9;

    private SimulatedCluster cluster;
    private final List<RespValue> replies = new ArrayList<>();

    /** Sends the write to a server. The fault happens 1 ms after the entry with this number was proposed. */
    private void write(int server, int entry, Runnable fault) {
        cluster = AcrossSimulation.sharing(new SimWorld(1, null), 3);
        writeToCluster(server, entry, fault);
    }

    private void writeToCluster(int server, int entry, Runnable fault) {
        assertThat(call(server, "MGET a b c")).isEqualTo("[null, null, null]");
        int[] proposed = {0};
        cluster.onWrite = step -> {
            if (++proposed[0] == entry) {
                cluster.world.after(SimWorld.millis(1), fault);
            }
        };
        replies.clear();
        cluster.server(server).connect(true).send("MSET a 1 b 1 c 1", replies::add);
        cluster.await("the write gets no reply", () -> !replies.isEmpty());
    }

    private String call(int server, String command) {
        List<RespValue> result = new ArrayList<>();
        cluster.server(server).connect(true).send(command, result::add);
        cluster.await(command + " gets no reply", () -> !result.isEmpty());
        return KeyspaceHistory.text(result.get(0));
    }

    @Test
    void aCrashAtAnyEntryLeavesAllOrNothing() {
        Set<String> ofLostClients = new TreeSet<>();
        for (int entry = 1; entry <= ENTRIES; entry++) {
            for (int victim = 1; victim <= 3; victim++) {
                int server = victim;
                write(1, entry, () -> {
                    cluster.crash(server);
                    cluster.world.after(SimWorld.millis(300), () -> cluster.restart(server));
                });
                cluster.world.run(SimWorld.millis(500));
                cluster.awaitNoLocks();
                String values = call(2, "MGET a b c");
                if (replies.get(0).equals(SimulatedConnection.LOST)) {
                    ofLostClients.add(values);
                } else {
                    assertThat(values)
                            .as("the keys after a crash of %d at %d", victim, entry)
                            .isEqualTo("[1, 1, 1]");
                }
            }
        }
        assertThat(ofLostClients).as("the keys of lost clients").containsExactly("[1, 1, 1]", "[null, null, null]");
    }

    @Test
    void aSlowServerBeginsAgainAfterOthersHaveEndedItsLocks() {
        for (int server = 1; server <= 3; server++) {
            int slow = server;
            long nanos = SimWorld.seconds(4);
            write(slow, 5, () -> cluster.server(slow).process.pause(cluster.world.nowNanos(), nanos, nanos));
            cluster.awaitNoLocks();
            assertThat(call(1, "MGET a b c")).as("the keys after a pause").isEqualTo("[1, 1, 1]");
        }
    }

    @Test
    void locksOfALostServerEndInAnotherGroupThanTheirHome() {
        cluster = AcrossSimulation.sharing(new SimWorld(1, null), 2, 3);
        move(1, List.of(0, 1, 2));
        writeToCluster(4, 5, () -> cluster.crash(4));
        cluster.restart(4);
        move(2, List.of(0, 1));
        assertThat(cluster.reached).contains(MoveEvent.LOCK_ARRIVES_IN_SNAPSHOT, MoveEvent.REPLICA_LEAVES_WITH_LOCK);
        cluster.awaitNoLocks();
        assertThat(call(1, "MGET a b c")).isEqualTo("[null, null, null]");
    }

    private void move(int group, List<Integer> shards) {
        shards.forEach(shard -> cluster.coordinator.execute(new Command.MoveShard(shard, group)));
        cluster.awaitMoves();
    }

    @Test
    void aBackupWaitsForTheCommitOfALockedPart() {
        write(1, 6, () -> cluster.crash(1));
        cluster.restart(1);
        cluster.await(
                "no leader",
                () -> cluster.leader(0).filter(group -> group.view().ready()).isPresent());
        ShardGroup shard = cluster.leader(0).orElseThrow();
        assertThat(shard.transactions().counts().locks()).isOne();

        List<Object> locksAtDump = new ArrayList<>();
        shard.dump(
                dump -> {
                    locksAtDump.add(shard.transactions().counts().locks());
                    dump.close();
                },
                locksAtDump::add);
        cluster.await("no dump", () -> !locksAtDump.isEmpty());
        assertThat(locksAtDump).containsExactly(0);
    }

    @Test
    void aTryWaitsForTheCommitOfALockedPart() {
        write(1, 5, () -> cluster.crash(1)); // The home commits, and nobody ends the locks.
        cluster.restart(1);
        assertThat(call(2, "GET a")).as("the key of the home").isEqualTo("1");
        cluster.await(
                "no leader",
                () -> cluster.leader(0).filter(group -> group.view().ready()).isPresent());
        assertThat(cluster.leader(0).orElseThrow().transactions().counts().locks())
                .isOne();

        assertThat(call(2, "GETDEL b")).as("the locked key").isEqualTo("1");
    }

    /** Returns the replies to a pipeline in three shards, with the order for each key. */
    private List<String> divided(String... commands) {
        cluster = AcrossSimulation.sharing(new SimWorld(1, null), 3);
        cluster.dividePipelines(true);
        assertThat(call(1, "MGET a b c")).isEqualTo("[null, null, null]");
        SimulatedConnection connection = cluster.server(1).connect(true);
        replies.clear();
        Stream.of(commands).forEach(command -> connection.send(command, replies::add));
        cluster.await("the pipeline gets no reply", () -> replies.size() == commands.length);
        return replies.stream().map(KeyspaceHistory::text).toList();
    }

    private long commits() {
        return IntStream.range(0, 3)
                .mapToLong(shard -> cluster.leader(shard)
                        .orElseThrow()
                        .transactions()
                        .counts()
                        .commits())
                .sum();
    }

    /** The home keeps the commit of a transaction for a moment after its reply. */
    @Test
    void aDividedPipelineIsNoTransaction() {
        assertThat(divided("INCR a", "INCR b", "INCR a", "GET c", "INCR c", "GET a"))
                .containsExactly("1", "1", "2", "null", "1", "2");
        assertThat(commits()).isZero();

        assertThat(divided("INCR a", "INCR b", "MSET a 5 b 6", "INCR b")).containsExactly("1", "1", "OK", "7");
        assertThat(commits()).isOne();
    }

    /** Some clients send the text of a script only with its first use. */
    @Test
    void aDividedPipelineFindsTheScriptsOfItsEarlierCommands() {
        String digest = Script.digestOf("return(7)".getBytes(StandardCharsets.US_ASCII));
        assertThat(divided("GET a", "EVAL return(7) 1 a", "EVALSHA " + digest + " 1 b"))
                .containsExactly("null", "7", "7");
    }

    @Test
    void aServerThatKnowsNoSharedDatabaseIsRedirected() {
        cluster = AcrossSimulation.sharing(new SimWorld(1, null), 3);
        assertThat(cluster.server(2).table.sharedDatabase()).isZero();
        assertThat(cluster.server(3).table.sharedDatabase()).isZero();

        assertThat(call(2, "SET a 1")).isEqualTo("OK");
        assertThat(call(3, "GET a")).as("the key at another server").isEqualTo("1");
    }
}
