package io.raftkv.cli.role;

import io.raftkv.callback.Election;
import io.raftkv.callback.ServiceClient;
import io.raftkv.cli.console.Console;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;

/** {@code raftkv elect}. */
@Command(
        name = "elect",
        description = {
            "Run a program while leading an election of the coordinator.",
            "Starts the program when this process leads, and stops it before another one can lead. Then stands again, and starts"
                    + " the program again at the next win. The program finds its fencing token in $RAFTKV_TOKEN."
        },
        footer = {
            "",
            "Ends when the program does, with its exit code. 123: the coordinator refuses, or has not replied within --wait."
                    + " 124: --wait has passed before the first win. 127: the program cannot be started.",
            "Example: raftkv elect scheduler -- ./scheduler --port 9000"
        })
public final class ElectCommand extends RoleCommand {
    public ElectCommand(Console console) {
        super(console);
    }

    @Override
    int run(ServiceClient client, String holder, Duration patience) throws InterruptedException {
        Election election = client.elect(name, holder);
        if (!election.isLeader()) {
            say("waiting to lead " + name);
        }
        if (!election.awaitLeadership(patience)) {
            say("another process leads " + name);
            return NOT_IN_TIME;
        }
        while (election.awaitLeadership()) {
            OptionalLong token = election.token();
            if (token.isPresent()) {
                say("leading " + name + " with token " + token.getAsLong());
                Optional<Integer> code = supervise(token.getAsLong(), () -> remainingWith(election, token));
                if (code.isPresent()) {
                    return code.get();
                }
                election.resign();
                say("waiting to lead " + name + " again");
            }
        }
        return LOST;
    }

    /** After a pause of this process, it can lead again with another token. Others may have led in between. */
    private static Duration remainingWith(Election election, OptionalLong token) {
        Duration remaining = election.remaining();
        return election.token().equals(token) ? remaining : Duration.ZERO;
    }
}
