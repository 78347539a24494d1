package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.migration.TrySimulation.Way;
import io.raftkv.kvserver.script.Script;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What no check of linearizability shows about writes that change nothing (docs/adr/0053). */
@ExtendWith(QuietLog.class)
@Tag("simulation")
@Tag("full")
class TryScenariosTest {
    private final SimulatedCluster cluster = AcrossSimulation.sharing(new SimWorld(1, null), 1);

    /** Returns the server that leads the shard, when it has applied the log. */
    private SimulatedServer leader() {
        cluster.await(
                "no leader",
                () -> cluster.leader(0).filter(group -> group.view().ready()).isPresent());
        return cluster.servers.stream()
                .filter(SimulatedServer::leadsAll)
                .findFirst()
                .orElseThrow();
    }

    /** At the plain port, the server of the client is a follower. */
    private SimulatedConnection connect(Way way) {
        return way.connect(way == Way.CLUSTER_PORT ? leader() : cluster.server(1 + leader().id % 3));
    }

    private String call(SimulatedConnection connection, String... commands) {
        List<RespValue> replies = new ArrayList<>();
        for (String command : commands) {
            replies.clear();
            connection.send(command, replies::add);
            cluster.await(command + " gets no reply", () -> !replies.isEmpty());
        }
        return KeyspaceHistory.text(replies.get(0));
    }

    @Test
    void nothingIsProposed() {
        String release = "EVAL " + KeyspaceHistory.RELEASE + " 1 lock you";
        for (Way way : Way.values()) {
            SimulatedConnection connection = connect(way);
            call(connection, "SET lock me", release);
            List<SimulatedCluster.Step> proposed = new ArrayList<>();
            cluster.onWrite = proposed::add;

            assertThat(call(connection, "RPOP nothing")).isEqualTo("null");
            assertThat(call(connection, "SET lock you NX GET")).isEqualTo("me");
            assertThat(call(connection, release)).isEqualTo("0");
            assertThat(call(connection, "WATCH lock", "MULTI", "GET lock", "EXEC"))
                    .isEqualTo("[me]");
            assertThat(proposed).as("the entries of %s", way).isEmpty();
        }
    }

    /** A script that had to win in the try and again in the log would write too seldom. */
    @Test
    void aScriptWritesAsOftenAsItsChanceSays() {
        SimulatedConnection connection = connect(Way.CLUSTER_PORT);
        for (int i = 0; i < 300; i++) {
            call(connection, "EVAL return(math.random(2)==1)and(redis.call('INCR',KEYS[1])) 1 wins");
        }
        assertThat(Integer.parseInt(call(connection, "INCRBY wins 0")))
                .as("the wins of 300 calls")
                .isBetween(120, 180);
    }

    @Test
    void theNextLeaderHasANewScriptThatOnlyReads() {
        for (Way way : Way.values()) {
            String script = "return'" + way + "'";
            assertThat(call(connect(way), "EVAL " + script + " 1 key")).isEqualTo(way.name());
            int old = leader().id;
            cluster.crash(old);
            leader();
            cluster.restart(old);

            String digest = Script.digestOf(script.getBytes(StandardCharsets.US_ASCII));
            assertThat(call(connect(way), "EVALSHA " + digest + " 1 key"))
                    .as("the script at the next leader")
                    .isEqualTo(way.name());
        }
    }

    /** Otherwise it would work only while it changes nothing, and while both slots have one shard. */
    @Test
    void aScriptOfASharedDatabaseStaysInItsSlot() {
        String read = "EVAL return(redis.call('GET',ARGV[1])) 1 a ";
        SimulatedConnection connection = connect(Way.SHARED_DATABASE);
        assertThat(call(connection, read + "a")).isEqualTo("null");
        assertThat(call(connection, read + "b")).startsWith("CROSSSLOT").contains("one hash tag");
    }
}
