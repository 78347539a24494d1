package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.service.ModelCluster.Server;
import io.raftkv.coordinator.state.Command;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ServerReport;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class PlanExecutorTest {
    /** The default time, and what the reports add to it. */
    private static final int DEAD_SECONDS = 610;

    private final ModelCluster cluster = new ModelCluster();

    private Server runningGroup(String... zones) {
        assertThat(cluster.join(1, zones).isError()).isFalse();
        cluster.run(5);
        return cluster.servers.get(0);
    }

    private List<String> steps() {
        return Plan.of(cluster.plan().toReply()).steps().stream()
                .map(step -> (step.dueInMs() < 0 ? "left: " : "planned: ") + step.action() + ": "
                        + step.reason().replaceAll("\\d+ s\\b", "N s"))
                .toList();
    }

    @Test
    void aSpareServerOfTheSameZoneTakesThePlaceAfterTenMinutes() {
        Server dead = runningGroup("a", "b", "c");
        cluster.start("d", true);
        Server spare = cluster.start("a", true);
        cluster.start("a", false);
        dead.setUp(false);
        cluster.run(590);
        assertThat(steps()).containsExactly("planned: replace 127.0.0.1:1 by 127.0.0.1:5: dead for N s");
        assertThat(cluster.plan().steps().get(0).dueInMs()).isBetween(10_000L, 20_000L);
        assertThat(cluster.groupOf(1)).contains(dead.address);

        cluster.run(20 + ModelCluster.MOVE_SECONDS);
        assertThat(cluster.groupOf(1)).containsExactly(spare.address, "127.0.0.1:2", "127.0.0.1:3");
        assertThat(cluster.isWhole()).isTrue();
        assertThat(steps()).isEmpty();
        assertThat(cluster.plan().done()).extracting(Plan.Done::reason).containsExactly("dead for 600 s");
        assertThat(cluster.planner.figures().spares()).isOne();
    }

    @Test
    void noShardChangesItsGroup() {
        cluster.join(2, "", "", "");
        Server dead = runningGroup("", "", "");
        cluster.start("", true);
        IntStream.range(1, ModelCluster.SHARDS).forEach(shard -> cluster.apply(new Command.MoveShard(shard, 2)));
        List<Integer> gids = cluster.state.inventory().map().gids();
        cluster.run(2 * ModelCluster.MOVE_SECONDS);
        dead.setUp(false);
        cluster.run(DEAD_SECONDS);
        assertThat(cluster.plan().done()).hasSize(1);
        assertThat(cluster.state.inventory().map().gids()).isEqualTo(gids);
    }

    @Test
    void aGroupMustSurviveTheLossOfEachZone() {
        assertThat(cluster.join(1, "a", "a", "b").errorMessage())
                .startsWith("REFUSED group 1 would not survive the loss of zone a, which has 2 of its 3");
        assertThat(cluster.join(1, "a", "a", "b", "c").isError()).isTrue();
        assertThat(cluster.join(1, "a", "a", "b", "b", "c").isError()).isFalse();
        assertThat(cluster.join(2, "a", "", "").isError()).isFalse();

        Command.JoinGroups refused = new Command.JoinGroups(new TreeMap<>(Map.of(3, List.of(":1", ":2", ":3"))));
        assertThat(cluster.apply(new Command.ForceJoin(refused)).isError()).isFalse();
        assertThat(steps())
                .containsExactly(
                        "left: spread group 3 over zones: it does not survive the loss of zone a; use: ctl join");
    }

    @Test
    void saysWhyItLeavesAServerToTheOperator() {
        Server dead = runningGroup("a", "b", "c");
        dead.setUp(false);
        cluster.run(DEAD_SECONDS);
        assertThat(steps())
                .containsExactly(
                        "left: replace 127.0.0.1:1: dead for N s, but there is no spare server; start a server with --spare --zone a");
        cluster.start("b", true);
        assertThat(steps()).singleElement().asString().contains("group 1 would depend on one zone");

        cluster.apply(new Command.SetReplaceAfter(0));
        cluster.start("a", true);
        cluster.run(5);
        assertThat(steps()).singleElement().asString().contains("replacements are off");

        cluster.servers.get(1).setUp(false);
        cluster.run(10);
        cluster.apply(new Command.SetReplaceAfter(1_000));
        cluster.run(DEAD_SECONDS);
        assertThat(steps()).hasSize(2).allMatch(step -> step.contains("no leader of shard 0 has reported"));
        assertThat(cluster.plan().done()).isEmpty();
    }

    @Test
    void theLossOfAZoneUsesNoSpareServer() {
        cluster.join(2, "a", "b", "c");
        runningGroup("a", "b", "c");
        cluster.start("d", true);
        cluster.servers.stream()
                .filter(server -> server.placement.zone().equals("a"))
                .forEach(server -> server.setUp(false));
        cluster.run(DEAD_SECONDS);
        assertThat(steps()).hasSize(2).allMatch(step -> step.contains("2 of 6 servers are down"));
        assertThat(cluster.plan().done()).isEmpty();
    }

    @Test
    void anEmptyFolderAtTheSameAddressComesFirst() {
        Server server = runningGroup("a", "b", "c");
        cluster.start("a", true);
        cluster.emptyFolder(server);
        cluster.run(DEAD_SECONDS + ModelCluster.MOVE_SECONDS);
        assertThat(cluster.plan().done())
                .extracting(Plan.Done::action)
                .containsExactly("replace 127.0.0.1:1 by the empty server at its address");
        assertThat(cluster.groupOf(1)).contains(server.address);
        assertThat(cluster.isWhole()).isTrue();
    }

    @Test
    void anEmptyFolderInTheWrongZoneIsNoSuccessor() {
        Server server = runningGroup("a", "b", "c");
        cluster.emptyFolder(server);
        server.placement = new PlacementSettings("c", true);
        cluster.run(DEAD_SECONDS);
        assertThat(steps()).singleElement().asString().contains("group 1 would depend on one zone");
    }

    @Test
    void aSingleStartWithAnEmptyFolderDoesNotDelayTheSpareServer() {
        Server server = runningGroup("a", "b", "c");
        Server spare = cluster.start("a", true);
        server.setUp(false);
        cluster.run(500);
        cluster.planner.add(new ServerReport(99, HostPort.parse(server.address), "a", List.of()));
        cluster.run(DEAD_SECONDS - 500);
        assertThat(cluster.groupOf(1)).contains(spare.address);
        assertThat(steps())
                .containsExactly(
                        "planned: move 6 shards to the servers of group 1: the map has changed; follow with: ctl wait");
    }

    @Test
    void aSpareServerThatDiesWhileItIsFilledIsReplacedToo() {
        runningGroup("a", "b", "c").setUp(false);
        Server first = cluster.start("a", true);
        Server second = cluster.start("a", true);
        cluster.run(DEAD_SECONDS);
        assertThat(cluster.groupOf(1)).contains(first.address);
        first.setUp(false);
        cluster.run(DEAD_SECONDS + ModelCluster.MOVE_SECONDS);
        assertThat(cluster.groupOf(1)).contains(second.address);
        assertThat(cluster.isWhole()).isTrue();
    }

    @Test
    void aDecisionIsRefusedIfItsFactsHaveChanged() {
        Server server = runningGroup("a", "b", "c");
        Server spare = cluster.start("a", true);
        long version = cluster.state.inventory().map().version();
        assertThat(cluster.apply(new Command.ReplaceDead(version, server.address, spare.address, ""))
                        .errorMessage())
                .contains("no dead server");
        server.setUp(false);
        cluster.run(1);
        assertThat(cluster.apply(new Command.ReplaceDead(version - 1, server.address, spare.address, ""))
                        .errorMessage())
                .contains("have changed");
        spare.setUp(false);
        cluster.run(1);
        assertThat(cluster.apply(new Command.ReplaceDead(version, server.address, spare.address, ""))
                        .errorMessage())
                .contains("no spare server");
    }
}
