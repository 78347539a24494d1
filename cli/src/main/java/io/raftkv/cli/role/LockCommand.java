package io.raftkv.cli.role;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.ServiceClient;
import io.raftkv.cli.console.Console;
import io.raftkv.config.units.Times;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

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
    @Option(
            names = "--once-in",
            paramLabel = "TIME",
            description =
                    "Of all calls within this time, only the first one waits for the lock and runs the program. The others end with 0."
                            + " For a job that cron starts on all machines; choose a little less than its interval.")
    private @Nullable String onceIn;

    private boolean hasBegunPeriod;
    private boolean mayHaveBegunPeriod;

    public LockCommand(Console console) {
        super(console);
    }

    private static Duration period(String text) {
        try {
            Duration period = Times.parse(text);
            if (period.toMillis() < 1) {
                throw new IllegalArgumentException("'" + text + "' is too short; allowed: from 1ms up");
            }
            return period;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("--once-in: " + e.getMessage(), e);
        }
    }

    private boolean beginPeriod(ServiceClient client, Duration length) {
        try {
            return client.beginPeriod(name, length);
        } catch (CoordinatorException e) {
            mayHaveBegunPeriod |= e.mayHaveHappened();
            throw e;
        }
    }

    @Override
    int run(ServiceClient client, String holder, Duration patience) throws InterruptedException {
        // Before the lock, or all who wait for a slow job would run it after its period.
        if (onceIn != null && !hasBegunPeriod && !beginPeriod(client, period(onceIn))) {
            if (mayHaveBegunPeriod) {
                say("a request without a reply may have begun the period of " + name
                        + "; check whether the program has run elsewhere");
                return NO_COORDINATOR;
            }
            return 0; // Silently, because cron sends each output by mail.
        }
        hasBegunPeriod = true;
        Optional<FencedLock> lock = client.tryLock(name, holder, patience);
        if (lock.isEmpty()) {
            say("another process holds lock " + name);
            return NOT_IN_TIME;
        }
        return supervise(lock.get().token(), lock.get()::remaining).orElse(LOST);
    }
}
