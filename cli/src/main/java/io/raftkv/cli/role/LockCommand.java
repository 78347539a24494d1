package io.raftkv.cli.role;

import io.raftkv.callback.FencedLock;
import io.raftkv.callback.ServiceClient;
import io.raftkv.cli.Console;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;

/** {@code raftkv lock}. */
@Command(
        name = "lock",
        description = {
            "Run a program while holding a lock of the coordinator.",
            "Waits for the lock, runs the program once, and stops it before the lock can pass to another process. The program"
                    + " finds its fencing token in $RAFTKV_TOKEN."
        },
        footer = {
            "",
            "The exit code is that of the program. 123: the coordinator refuses, or has not replied within --wait. 124: another process"
                    + " held the lock until --wait had passed. 125: the lock was lost, and the program was stopped."
                    + " 127: the program cannot be started.",
            "Example: raftkv lock --wait 0 nightly -- ./backup.sh --full"
        })
public final class LockCommand extends RoleCommand {
    public LockCommand(Console console) {
        super(console);
    }

    @Override
    int run(ServiceClient client, String holder, Duration patience) throws InterruptedException {
        Optional<FencedLock> lock = client.tryLock(name, holder, patience);
        if (lock.isEmpty()) {
            say("another process holds lock " + name);
            return NOT_IN_TIME;
        }
        return supervise(lock.get().token(), lock.get()::remaining).orElse(LOST);
    }
}
