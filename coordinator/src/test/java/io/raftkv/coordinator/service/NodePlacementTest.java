package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.NodeGoal;
import io.raftkv.protocol.ClusterNode;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the planners do with processes of {@code raftkv node}. */
class NodePlacementTest {
    private final ModelNodes model = new ModelNodes(1);

    /** Starts nodes in these zones. The very first one founds the cluster. */
    private void start(String... zones) throws IOException {
        for (String zone : zones) {
            model.add(
                            new PlacementSettings(zone, zone.equals("spare")),
                            model.machines.isEmpty() ? new int[] {1} : new int[0])
                    .start();
        }
        model.run(30);
    }

    /** Returns the group of each node, with a star for a coordinator, or an r for a node that has retired. */
    private String layout() {
        return model.nodes().stream()
                .map(node -> node.stage() == ClusterNode.Stage.RETIRED
                        ? "r"
                        : node.gid() + (node.isCoordinator() ? "*" : ""))
                .collect(Collectors.joining(" "));
    }

    private RespValue retire(int number, NodeGoal goal) throws IOException {
        RespValue result =
                model.apply(new Command.SetNodeGoal(ModelNodes.addressOf(number).toString(), goal));
        model.run(30);
        return result;
    }

    private void regroup(int... numbers) {
        List<String> addresses = IntStream.of(numbers)
                .mapToObj(number -> ModelNodes.addressOf(number).toString())
                .toList();
        long version = model.state().inventory().map().version();
        assertThat(model.apply(new Command.PlaceNodes(version, 1, addresses, "regroup", "a test")))
                .isEqualTo(RespValue.integer(version + 1));
    }

    @Test
    void oneNodeGrowsToThreeAndToSix() throws IOException {
        start("");
        assertThat(layout()).isEqualTo("1*");
        start("");
        assertThat(layout()).isEqualTo("1* 0");
        start("");
        assertThat(layout()).isEqualTo("1* 1* 1*");
        start("", "");
        assertThat(layout()).isEqualTo("1* 1* 1* 0 0");
        start("");
        assertThat(layout()).isEqualTo("1* 1* 1* 2 2 2");
        assertThat(model.state().inventory().shardsOf(2)).hasSize(ModelNodes.SHARDS / 2);
    }

    @Test
    void aGroupGivesUpItsShardsIfNoSpareCanReplaceANodeThatRetires() throws IOException {
        start("", "", "", "", "", "");
        assertThat(retire(1, NodeGoal.RETIRE)).isEqualTo(RespValue.ok());
        assertThat(layout()).isEqualTo("r 0 0 2* 2* 2*");
        retire(4, NodeGoal.RETIRE);
        assertThat(layout()).isEqualTo("r 2* 0 r 2* 2*");
    }

    @Test
    void fewerThanThreeNodesNeedForce() throws IOException {
        start("", "", "");
        assertThat(retire(1, NodeGoal.RETIRE).errorMessage())
                .startsWith("REFUSED")
                .contains("--force");
        retire(1, NodeGoal.RETIRE_BY_FORCE);
        assertThat(layout()).isEqualTo("r 1* 1*");
        retire(2, NodeGoal.RETIRE);
        assertThat(layout()).isEqualTo("r r 1*");
        assertThat(retire(3, NodeGoal.RETIRE_BY_FORCE).errorMessage()).contains("is the last node");

        retire(1, NodeGoal.SERVE);
        retire(2, NodeGoal.SERVE);
        assertThat(layout()).isEqualTo("1* 1* 1*");
    }

    @Test
    void aNodeHasNotRetiredWhileAShardMayStillMoveToIt() throws IOException {
        start("");
        model.areShardsSilent = true;
        start("", "", "");
        retire(2, NodeGoal.RETIRE);
        assertThat(layout()).isEqualTo("1* 0 1* 1*");

        model.areShardsSilent = false;
        model.run(30);
        assertThat(layout()).isEqualTo("1* r 1* 1*");

        model.areShardsSilent = true;
        model.run(30);
        assertThat(layout()).isEqualTo("1* r 1* 1*");
    }

    /** The last placements are those that the map wants, so no newer ones will come. */
    @Test
    void leadersConfirmARetirementThatRestoresAnEarlierMap() throws IOException {
        start("");
        model.areShardsSilent = true;
        start("", "");
        retire(2, NodeGoal.RETIRE_BY_FORCE);
        retire(3, NodeGoal.RETIRE_BY_FORCE);
        assertThat(layout()).isEqualTo("1* 0 0");

        model.areShardsSilent = false;
        model.run(1);
        assertThat(layout()).isEqualTo("1* r r");
    }

    @Test
    void aRetirementWaitsForTheShardsOfAnEarlierAddress() throws IOException {
        start("", "", "", "");
        model.areShardsSilent = true;
        regroup(1, 2, 4);
        regroup(1, 2, 3);
        model.machines.get(3).kill();
        retire(4, NodeGoal.RETIRE);
        long id = model.state().inventory().servers().get("10.0.0.4:7379").id();
        assertThat(model.apply(new Command.BindNode(new Command.BindServer("10.0.0.9:7379", id, FeatureLevel.NEWEST))))
                .isEqualTo(RespValue.ok());
        assertThat(layout()).isEqualTo("1* 1* 1* 0");

        model.areShardsSilent = false;
        model.run(1);
        assertThat(layout()).isEqualTo("1* 1* 1* r");
    }

    @Test
    void aGroupDoesNotShrinkToNodesWithoutAMajority() throws IOException {
        start("", "", "");
        model.machines.get(2).kill();
        retire(2, NodeGoal.RETIRE_BY_FORCE);
        assertThat(model.plan().steps()).anyMatch(step -> step.reason().endsWith("while 10.0.0.3:7379 is down"));

        retire(3, NodeGoal.RETIRE_BY_FORCE);
        assertThat(layout()).isEqualTo("1* r r");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMoveThatNeedsADeadNodeDoesNotKeepItInItsGroup(boolean retires) throws IOException {
        start("", "", "");
        model.machines.get(2).kill();
        regroup(1, 3);
        start("");
        if (retires) {
            retire(3, NodeGoal.RETIRE);
        } else {
            model.run(700);
        }
        assertThat(model.isWhole()).isTrue();
    }

    @Test
    void aSpareRetiresWithoutTheShards() throws IOException {
        start("", "");
        model.areShardsSilent = true;
        retire(2, NodeGoal.RETIRE);
        assertThat(layout()).isEqualTo("1* r");
    }

    @Test
    void aSingleNodeMovesToASpare() throws IOException {
        start("", "");
        retire(1, NodeGoal.RETIRE);
        assertThat(layout()).isEqualTo("r 1*");
    }

    @Test
    void aDeadNodeKeepsASpareForItself() throws IOException {
        start("", "", "");
        model.machines.get(1).kill();
        start("", "", "");
        assertThat(layout()).isEqualTo("1* 1* 1* 0 0 0");
        model.run(600);
        assertThat(layout()).isEqualTo("1* 0 1* 1* 0 0");

        model.machines.get(1).start();
        model.run(30);
        assertThat(layout()).isEqualTo("1* 2 1* 1* 2 2");
    }

    @Test
    void aDeadNodeCanRetire() throws IOException {
        start("", "", "", "");
        model.machines.get(0).kill();
        retire(1, NodeGoal.RETIRE);
        assertThat(layout()).isEqualTo("r 1* 1* 1*");
    }

    @Test
    void aNodeWithALostFolderReturnsAtOnce() throws IOException {
        start("", "", "");
        model.machines.get(1).empty();
        model.machines.get(1).start();
        model.run(30);
        assertThat(model.isWhole()).isTrue();
    }

    @Test
    void groupsSpanZones() throws IOException {
        start("a", "a", "a", "b", "c");
        assertThat(layout()).isEqualTo("1* 0 0 1* 1*");
        start("b");
        assertThat(model.plan().steps()).singleElement().matches(step -> step.reason()
                .contains("loss of zone a"));
        start("spare");
        assertThat(layout()).isEqualTo("1* 0 0 1* 1* 0 0");
        start("c");
        assertThat(layout()).isEqualTo("1* 2 0 1* 1* 2 0 2");
    }

    @Test
    void aNodeKeepsItsPlaceAtANewAddress() throws IOException {
        start("", "", "", "");
        long id = model.state().inventory().servers().get("10.0.0.2:7379").id();
        Function<String, RespValue> bind =
                address -> model.apply(new Command.BindNode(new Command.BindServer(address, id, FeatureLevel.NEWEST)));
        assertThat(bind.apply("10.0.0.9:7379").errorMessage())
                .startsWith("NOTREADY")
                .contains("a copy");

        model.machines.get(1).kill();
        model.run(1);
        assertThat(bind.apply("10.0.0.3:7379").errorMessage()).startsWith("REFUSED");
        assertThat(bind.apply("10.0.0.9:7379")).isEqualTo(RespValue.ok());
        assertThat(model.state().inventory().map().groups().get(1))
                .containsExactly("10.0.0.1:7379", "10.0.0.9:7379", "10.0.0.3:7379");
        assertThat(model.state().inventory().movingTo(1)).isEmpty();
        assertThat(model.state().inventory().servers()).doesNotContainKey("10.0.0.2:7379");
    }
}
