package io.raftkv.cli.node;

import io.raftkv.cli.console.Console;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.coordinator.Coordinator;
import picocli.CommandLine.Command;

/** {@code raftkv coordinator}. */
@Command(
        name = "coordinator",
        description = {
            "Run one node of the coordinator until SIGTERM. Options override the file.",
            "A new cluster forms when as many nodes with the same name as --cluster-size run. Later a majority is enough."
        },
        footer = {"", "Example: raftkv coordinator --listen 127.0.0.1:50000 --cluster-size 3 --data data/c0"})
public final class CoordinatorCommand extends NodeCommand<CoordinatorConfig> {
    public CoordinatorCommand(Console console) {
        super(console, CoordinatorConfig.SETTINGS);
    }

    @Override
    public Integer call() throws Exception {
        CoordinatorConfig config = config();
        Coordinator node = start(
                ledger -> Coordinator.start(config, ledger),
                config.listen(),
                config.listen().withPort(config.jgroupsPort()),
                config.admin().listen());
        console.err()
                .println("coordinator listening " + node.address() + ", cluster size " + config.clusterSize()
                        + ", waiting for majority");
        return ForegroundProcess.run(console, "coordinator " + node.address(), node, node.failure());
    }
}
