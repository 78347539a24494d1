package io.raftkv.system.process;

import static io.raftkv.system.harness.Processes.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Processes;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Transfers between accounts in a shared database on three groups, while shards split and servers are killed. Each killed server leads a
 * shard, and has clients. With {@code -Dtransfers.large=true}, all groups have three servers, and each of them splits a shard.
 */
@Timeout(1_800)
@Tag("full")
@Tag("soak")
class TransfersIT {
    private static final int GROUPS = 3;

    /**
     * @param laterServers the number of servers in each group but the first, which has three
     * @param splits the number of kills, from the first one on, that hit a splitting shard
     * @param steps of each kind of work, between two faults
     */
    private record Size(int laterServers, int shards, int kills, int splits, int steps) {}

    private static final Size SIZE =
            Boolean.getBoolean("transfers.large") ? new Size(3, 6, 6, 3, 10) : new Size(1, 3, 2, 1, 4);

    @TempDir
    Path folder;

    private Processes cluster;

    @Test
    void keepTheirSumAndAreExecutedOnce() throws Exception {
        try (Processes processes = new Processes(folder, 1, 3 + SIZE.laterServers() * (GROUPS - 1), SIZE.shards())) {
            cluster = processes;
            start();
            try (TransferLoad load = new TransferLoad(
                    cluster.serverPorts().stream().map(Processes::plainPort).toList())) {
                for (int kill = 0; kill < SIZE.kills(); kill++) {
                    load.await(SIZE.steps());
                    strike(serversOf(kill % GROUPS + 1), kill < SIZE.splits(), load);
                }
                cluster.ctl("wait --for 180s");
                load.await(SIZE.steps());
                load.stopAndCheck();
                System.out.println(load);
            }
            patiently().untilAsserted(() -> assertThat(cluster.leaders()).hasSize(SIZE.shards() + SIZE.splits()));
        }
    }

    private void start() throws Exception {
        cluster.startCoordinators();
        cluster.startServers();
        cluster.awaitCoordinator();
        StringBuilder setup = new StringBuilder("setup --for 180s");
        for (int group = 1; group <= GROUPS; group++) {
            setup.append(" %d %s".formatted(group, Processes.addresses(serversOf(group))));
        }
        cluster.ctl(setup.toString());
        List<RespValue> state = Processes.ask(cluster.serverPorts().get(0), "RKV.SHARE", "0", "SHARE")
                .asList();
        assertThat(state.get(1).asText()).isEqualTo("shared");
    }

    private List<Integer> serversOf(int group) {
        int end = 3 + SIZE.laterServers() * (group - 1);
        return cluster.serverPorts().subList(group == 1 ? 0 : end - SIZE.laterServers(), end);
    }

    /** Kills a leader of this group, and starts it again. */
    private void strike(List<Integer> group, boolean duringSplit, TransferLoad load) throws Exception {
        List<Integer> leaders =
                patiently().until(cluster::leaders, ports -> ports.stream().anyMatch(group::contains));
        int victim = leaders.stream().filter(group::contains).findFirst().orElseThrow();
        if (duringSplit) {
            cluster.ctl("split " + leaders.indexOf(victim) + " --no-wait");
        }
        cluster.kill(victim);
        if (group.size() > 1) {
            load.await(SIZE.steps()); // The others must end the transactions of the victim.
        }
        cluster.startAgain(victim);
        cluster.awaitAnswer(victim);
    }
}
