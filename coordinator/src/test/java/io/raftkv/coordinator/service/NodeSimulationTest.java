package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.service.ModelNodes.Machine;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.NodeGoal;
import io.raftkv.protocol.ClusterNode;
import io.raftkv.protocol.ClusterNode.Stage;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts, kills, empties and retires nodes at random. */
@Tag("full")
@Tag("simulation")
class NodeSimulationTest {
    private static final int SEEDS = Integer.getInteger("nodes.seeds", 5);
    private static final int MACHINES = 7;

    private static ModelNodes machines(long seed, boolean withPeers) {
        ModelNodes model = new ModelNodes(seed);
        for (int number = 1; number <= MACHINES; number++) {
            int[] founders = withPeers && number <= 3
                    ? new int[] {1, 2, 3}
                    : !withPeers && number == 1 ? new int[] {1} : new int[0];
            model.add(PlacementSettings.NONE, founders);
        }
        model.loss = 0.3;
        return model;
    }

    /** The permission of {@code raftkv node init} is lost with the folder. */
    private static void empty(Machine machine) {
        machine.founders = machine.founders.size() == 1 ? List.of() : machine.founders;
        machine.empty();
    }

    private static void startOrKill(Machine machine, Random random) throws IOException {
        if (!machine.isUp()) {
            machine.start();
        } else if (random.nextInt(4) == 0) {
            machine.kill();
        }
    }

    /** Any folder may be lost at any time, also those of a majority. Only one founder must remember its cluster. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void thereIsNeverASecondCluster(boolean withPeers) throws IOException {
        int founded = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed * 0x9E3779B97F4A7C15L);
            ModelNodes model = machines(seed, withPeers);
            model.run(1);
            for (int event = 0; event < 300; event++) {
                Machine machine = model.machines.get(random.nextInt(MACHINES));
                boolean isRemembered = !withPeers
                        || model.clusters.isEmpty()
                        || model.machines.subList(0, 3).stream().anyMatch(other -> other != machine && other.isMember);
                if (random.nextInt(12) == 0 && isRemembered) {
                    empty(machine);
                } else if (random.nextInt(30) == 0 && model.state() != null) {
                    model.apply(new Command.SetNodeGoal(machine.toString(), NodeGoal.RETIRE));
                } else {
                    startOrKill(machine, random);
                }
                model.run(random.nextInt(4));
                assertThat(model.clusters).as("seed %d", seed).hasSizeLessThanOrEqualTo(1);
            }
            founded += model.clusters.size();
        }
        assertThat(founded).isGreaterThan(SEEDS / 2);
    }

    /** Here a folder is lost only while all have their copies, and the cluster must heal by itself. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theClusterBecomesWholeAgain(boolean withPeers) throws IOException {
        for (long seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed * 0x9E3779B97F4A7C15L);
            ModelNodes model = machines(seed, withPeers);
            for (int event = 0; event < 150; event++) {
                Machine machine = model.machines.get(random.nextInt(MACHINES));
                if (model.state() != null && model.isWhole() && random.nextInt(3) == 0) {
                    disturb(model, machine, random);
                } else {
                    startOrKill(machine, random);
                }
                model.run(random.nextInt(8));
            }
            for (Machine machine : model.machines) {
                machine.start();
            }
            model.run(120);

            String shown =
                    "seed " + seed + ": " + model.nodes() + " " + model.plan().steps();
            assertThat(model.clusters).as(shown).hasSize(1);
            assertThat(model.isWhole()).as(shown).isTrue();
            assertThat(model.nodes()).as(shown).allMatch(ClusterNode::isUp).hasSize(MACHINES);
            assertThat(model.nodes()).as(shown).noneMatch(node -> node.stage() == Stage.FILLING);
            assertThat(model.nodes().stream().filter(node -> node.stage() == Stage.SPARE))
                    .as(shown)
                    .hasSizeLessThan(3);
            assertThat(model.nodes()).as(shown).noneMatch(node -> node.isCoordinator() && node.gid() == 0);
        }
    }

    private static void disturb(ModelNodes model, Machine machine, Random random) {
        switch (random.nextInt(3)) {
            case 0 -> empty(machine);
            case 1 -> model.apply(new Command.SetNodeGoal(machine.toString(), NodeGoal.RETIRE));
            default -> model.apply(new Command.SetReplaceAfter(5_000));
        }
    }
}
