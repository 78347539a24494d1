package io.raftkv.cli.ctl;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.config.HostPort;
import io.raftkv.transfer.text.FailureText;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "can-stop",
        description = {
            "Check whether all shards keep a majority if a server stops, or the coordinator if one of its nodes stops.",
            "Exit code 0: yes; 1: no; any other: unknown. One line gives the reason."
        },
        footer = "Example: can-stop :7001")
final class CanStopCommand implements Callable<Integer> {
    private final CtlSession session;

    @Parameters(paramLabel = "ADDRESS", description = "The address of the server. :7001 stands for 127.0.0.1:7001.")
    private String address = "";

    @Option(
            names = "--for",
            paramLabel = "TIME",
            description = "How long to wait for replicas that are behind. Default: 2s.")
    private String longest = "2s";

    CanStopCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        String server = HostPort.parse(address).toString();
        StopCheck check = new StopCheck(session, ClusterWaiter.silent(session, longest));
        try {
            session.print("yes: " + check.check(server));
            return ExitCode.OK;
        } catch (ClusterWaiter.NotReady e) {
            session.print("no: " + e.missing());
            return ExitCode.FAILED;
        } catch (CoordinatorException | IllegalStateException e) {
            session.warn("(error) " + FailureText.of(e));
            return ExitCode.UNKNOWN;
        }
    }
}
