package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.MigrationProgress;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "wait",
        description =
                "Wait until each shard serves on the servers that the map assigns, all its replicas have caught up, and all splits and merges have ended.",
        footer = "Example: wait --for 10m")
final class WaitCommand implements Callable<Integer> {
    private final CtlSession session;

    @Option(names = "--leader", description = "Wait only until the coordinator has a leader.")
    private boolean leaderOnly;

    @Option(
            names = "--placed",
            description =
                    "Do not wait for replicas that are down or behind, only until each shard serves on the assigned servers.")
    private boolean placedOnly;

    @Option(names = "--for", paramLabel = "TIME", description = "The longest time to wait. Default: 60s.")
    private String longest = "60s";

    WaitCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        try (WaitProgress progress = new WaitProgress(session.console())) {
            ClusterWaiter waiting = new ClusterWaiter(session, ClusterOptions.duration("--for", longest), progress);
            waiting.forLeader();
            if (!leaderOnly) {
                ClusterWaiter.Condition ready = placedOnly ? ClusterView::misplaced : complete();
                waiting.forShards((view, shard) ->
                        MigrationProgress.from(view, shard) == null ? ready.missing(view, shard) : view.state(shard));
            }
        }
        session.print("ok");
        return ExitCode.OK;
    }

    /** Returns the condition that a shard survives the loss of any server. */
    static ClusterWaiter.Condition complete() {
        CatchUpCheck caughtUp = new CatchUpCheck();
        return (view, shard) -> {
            String misplaced = view.misplaced(shard);
            return misplaced.isEmpty() ? caughtUp.missing(view, shard) : misplaced;
        };
    }
}
