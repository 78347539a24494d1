package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.ClusterNode;
import io.raftkv.protocol.Plan;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "retire",
        description = {
            "Take a node of raftkv node out of its cluster, and wait until it may stop. It may be dead.",
            "A spare node takes its place. Without one, the other groups get the shards of its group. The change continues if this command ends."
        },
        footer = "Example: retire 10.0.0.1")
final class RetireCommand implements Callable<Integer> {
    private final CtlSession session;

    @Parameters(paramLabel = "NODE", description = "The address of the node. The host is enough if it has one node.")
    private String name = "";

    @Option(names = "--force", description = "Accept that fewer than three nodes remain.")
    private boolean force;

    @Option(names = "--cancel", description = "Let the node take part again.")
    private boolean cancels;

    @Option(names = "--for", paramLabel = "TIME", description = "How long to wait. Default: 60m.")
    private String longest = "60m";

    private String printed = "";

    RetireCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        ClusterWaiter waiter = ClusterWaiter.silent(session, longest);
        String node = find();
        if (cancels) {
            session.coordinator().cancelRetirement(HostPort.parse(node));
            session.print("ok");
        } else {
            session.coordinator().retire(HostPort.parse(node), force);
            session.print(waiter.until(() -> check(node)));
        }
        return ExitCode.OK;
    }

    private String find() {
        List<String> all = session.coordinator().clusterNodes().stream()
                .map(ClusterNode::address)
                .toList();
        List<String> named =
                all.stream().filter(address -> isNamed(HostPort.parse(address))).toList();
        if (named.size() != 1) {
            throw new IllegalArgumentException(
                    all.isEmpty()
                            ? "this cluster has no process of raftkv node; take a server out of its group by: join"
                            : name + (named.isEmpty() ? " is no node" : " has several nodes") + "; the nodes are "
                                    + String.join(", ", all));
        }
        return named.get(0);
    }

    private boolean isNamed(HostPort node) {
        return node.equals(HostPort.parseOrNull(name)) || node.equals(HostPort.parseOrNull(name + ":" + node.port()));
    }

    private ClusterWaiter.Attempt<String> check(String node) {
        ClusterNode known = session.coordinator().clusterNodes().stream()
                .filter(row -> row.address().equals(node))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        node + " has changed its address or was replaced, and may still be needed; see: ctl status"));
        if (known.stage() == ClusterNode.Stage.RETIRED) {
            return ClusterWaiter.Attempt.ready(node + " has retired, and may stop");
        } else if (known.stage() != ClusterNode.Stage.RETIRING) {
            throw new IllegalStateException(node + " does not retire any more: the request was cancelled");
        }
        String progress = session.coordinator().plan().steps().stream()
                .filter(step -> step.action().equals(Plan.Step.retirementOf(node))
                        || step.action().startsWith("move "))
                .map(step -> step.action() + (step.action().startsWith("move ") ? "" : ": " + step.reason()))
                .collect(Collectors.joining("; "));
        if (!progress.isEmpty() && !progress.equals(printed)) {
            printed = progress;
            session.warn(progress);
        }
        String otherwise = known.isCoordinator()
                ? "another node must take its place in the coordinator"
                : "the leaders of its shards have not confirmed that it has left; see: ctl status";
        return ClusterWaiter.Attempt.notYet(progress.isEmpty() ? otherwise : progress);
    }
}
