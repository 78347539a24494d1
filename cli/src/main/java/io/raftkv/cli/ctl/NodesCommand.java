package io.raftkv.cli.ctl;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.overview.Json;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.CoordinatorNodes;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code coordinator list | add | remove | replace}. */
@Command(
        name = "coordinator",
        description = {
            "Show or change the nodes of the coordinator: list, add, remove, replace.",
            "Name a node by its client address or by its id.",
            "To replace a dead machine, start a node elsewhere with the same cluster name and an empty data folder. Then run"
                    + " \"replace DEAD NEW\". After the loss of a data folder, name the same address twice: \"replace A A\"."
        })
final class NodesCommand implements Callable<Integer> {
    private static final String WAIT = "The longest time to wait. Default: ${DEFAULT-VALUE}.";

    private final CtlSession session;

    NodesCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        return list(new FormatOption());
    }

    @Command(name = "list", description = "List the nodes: id, address, state and lag in entries.")
    int list(@Mixin FormatOption format) {
        ClusterInfo info = session.coordinator().info();
        CoordinatorNodes nodes;
        String trouble = null;
        try {
            nodes = session.coordinator().nodes();
        } catch (CoordinatorException e) {
            if (!e.is(CoordinatorException.NO_LEADER)) {
                throw e;
            }
            trouble = e.getMessage();
            nodes = viewOfOneNode(info);
        }
        session.print(format.json() ? json(info, nodes) : text(info, nodes));
        if (trouble != null) {
            session.warn("(error) " + trouble + "; this list is the view of one node");
        }
        return trouble == null ? ExitCode.OK : ExitCode.FAILED;
    }

    @Command(
            name = "add",
            description = {
                "Add a new node, and wait until it is a voter.",
                "First start the node with the cluster name of the others and an empty data folder. The other nodes continue"
                        + " without the new node until it has caught up."
            },
            footer = "Example: coordinator add 10.0.0.4:50000")
    void add(
            @Parameters(paramLabel = "NODE", description = "Such as 127.0.0.1:50003.") String node,
            @Option(names = "--for", paramLabel = "TIME", defaultValue = "60s", description = WAIT) String longest) {
        change(name(node), null, longest);
    }

    @Command(
            name = "remove",
            description = {
                "Remove a node, alive or dead, or cancel its addition.",
                "A leader first transfers its leadership. To add the same machine again, start it with an empty data folder."
            },
            footer = "Example: coordinator remove 10.0.0.2:50000")
    void remove(
            @Parameters(paramLabel = "NODE", description = "Such as 127.0.0.1:50003.") String node,
            @Option(names = "--for", paramLabel = "TIME", defaultValue = "60s", description = WAIT) String longest) {
        change(null, name(node), longest);
    }

    @Command(
            name = "replace",
            description = "Replace a node, alive or dead, by a new node in one change.",
            footer = "Example: coordinator replace 10.0.0.2:50000 10.0.0.4:50000")
    void replace(
            @Parameters(index = "0", paramLabel = "OLD", description = "The node to remove.") String old,
            @Parameters(index = "1", paramLabel = "NEW", description = "The new node. It may have the same address.")
                    String node,
            @Option(names = "--for", paramLabel = "TIME", defaultValue = "60s", description = WAIT) String longest) {
        change(name(node), name(old), longest);
    }

    private void change(@Nullable String joins, @Nullable String leaves, String longest) {
        Duration limit = ClusterOptions.duration("--for", longest);
        session.print(new NodeChange(session, joins, leaves, limit).carryOut());
    }

    private static String name(String node) {
        return node.indexOf(':') >= 0 || !node.matches("[0-9a-fA-F]{1,16}")
                ? ClusterOptions.address("NODE", node).toString()
                : node;
    }

    private static CoordinatorNodes viewOfOneNode(ClusterInfo info) {
        List<CoordinatorNodes.Row> rows = info.nodes().stream()
                .map(node -> new CoordinatorNodes.Row(node.id(), node.address(), node.state(), null))
                .toList();
        return new CoordinatorNodes(0, null, info.term(), info.commit(), info.commit(), rows);
    }

    private static String text(ClusterInfo info, CoordinatorNodes nodes) {
        StringBuilder text = new StringBuilder("cluster " + info.clusterName() + " (" + info.clusterId() + "), term "
                + nodes.term() + ", commit " + nodes.commit() + "\n");
        Table table = new Table("ID", "ADDRESS", "STATE", "LAG");
        nodes.nodes()
                .forEach(
                        row -> table.row(Long.toHexString(row.id()), row.address(), row.state(), lag(row, nodes, "-")));
        text.append(table);
        if (nodes.change() != null) {
            text.append("\npending: ").append(nodes.change());
        }
        nodes.nodes().stream().filter(row -> row.state().equals("waiting")).forEach(row -> text.append("\nnew: ")
                .append(row.address())
                .append("; to make it a member: coordinator add ")
                .append(row.address()));
        return text.toString();
    }

    private static Object lag(CoordinatorNodes.Row row, CoordinatorNodes nodes, @Nullable String unknown) {
        Long match = row.match();
        return match == null ? String.valueOf(unknown) : Long.valueOf(Math.max(0, nodes.last() - match));
    }

    private static String json(ClusterInfo info, CoordinatorNodes nodes) {
        Map<String, Object> whole = new LinkedHashMap<>();
        whole.put("cluster", info.clusterId());
        whole.put("name", info.clusterName());
        whole.put("term", nodes.term());
        whole.put("commit", nodes.commit());
        whole.put("version", nodes.version());
        whole.put("change", nodes.change() == null ? "" : nodes.change());
        whole.put("nodes", nodes.nodes().stream().map(row -> fields(row, nodes)).toList());
        return Json.of(whole);
    }

    private static Map<String, Object> fields(CoordinatorNodes.Row row, CoordinatorNodes nodes) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("id", Long.toHexString(row.id()));
        fields.put("address", row.address());
        fields.put("state", row.state());
        if (row.match() != null) {
            fields.put("lag", lag(row, nodes, null));
        }
        return fields;
    }
}
