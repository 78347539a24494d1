package io.raftkv.cli.ctl;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * {@code ctl remove-service}.
 *
 * <p>Threads: one.
 */
@Command(
        name = "remove-service",
        description = {
            "Remove a service that no program uses, with its slots.",
            "The epochs of electLeader start over. Fencing tokens and the versions of slots go on rising."
        })
final class RemoveServiceCommand implements Runnable {
    private final CtlSession session;

    @Parameters(paramLabel = "SERVICE", description = "The service to remove.")
    private String service = "";

    RemoveServiceCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public void run() {
        session.coordinator().removeService(service);
        session.print("ok");
    }
}
