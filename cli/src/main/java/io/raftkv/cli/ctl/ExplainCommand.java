package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Severity;
import io.raftkv.overview.ShardExplanation;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "explain",
        description =
                "Explain the state of a shard: why it has no leader, which replicas are behind, what a move, split or merge waits for.")
final class ExplainCommand implements Callable<Integer> {
    private final CtlSession session;

    @Parameters(paramLabel = "SHARD", description = "The number of the shard, from 0.")
    private int shard;

    ExplainCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        ClusterView view = session.shownView();
        if (shard < 0 || shard >= view.map().shards()) {
            throw new IllegalArgumentException("shard must be 0.." + (view.map().shards() - 1));
        }
        ClusterView.Shard explained = view.shards().get(shard);
        List<String> lines = ShardExplanation.of(view, explained);
        session.print(Table.text(session.console(), view.severity(explained), lines.get(0)));
        lines.stream()
                .skip(1)
                .map(line -> Table.text(session.console(), Severity.OK, line))
                .forEach(session::print);
        return ExitCode.OK;
    }
}
