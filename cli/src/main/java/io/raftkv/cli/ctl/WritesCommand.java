package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.overview.ClusterView;
import io.raftkv.protocol.StopText;
import io.raftkv.protocol.WriteStop;
import io.raftkv.transfer.ClusterServers;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code writes stop | resume}. */
@Command(
        name = "writes",
        description = "Show whether the writes of the whole cluster are stopped, or change that: stop, resume.")
final class WritesCommand implements Callable<Integer> {
    private static final String OWNER = "raftkv ctl writes stop";

    private final CtlSession session;

    WritesCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() throws IOException {
        ClusterView view = session.view();
        List<String> stops = view.writeStopLines();
        if (stops.isEmpty() && !view.shards().stream().allMatch(ClusterView.Shard::serves)) {
            throw new IOException("not all shards have a leader; see: raftkv ctl status");
        }
        return print(stops);
    }

    @Command(
            name = "stop",
            description = {
                "Refuse all writes with the error READONLY, also after restarts. Reads go on, and keys still expire.",
                "If the command is interrupted, repeat it."
            })
    int stop() throws IOException {
        return change("RKV.WRITES", "STOP", OWNER);
    }

    @Command(
            name = "resume",
            description = {
                "Accept writes again. This also ends the stop of a finished switch, whose target gets no further writes.",
                "If the command is interrupted, repeat it."
            })
    int resume() throws IOException {
        return change("RKV.WRITES", "RESUME");
    }

    private int change(String... command) throws IOException {
        try (ClusterServers cluster = new ClusterServers(session.config())) {
            return print(cluster.ask(link -> link.call(command)).asList(stop -> StopText.of(WriteStop.of(stop))));
        }
    }

    private int print(List<String> stops) {
        (stops.isEmpty() ? List.of("writes are accepted") : stops).forEach(session::print);
        return ExitCode.OK;
    }
}
