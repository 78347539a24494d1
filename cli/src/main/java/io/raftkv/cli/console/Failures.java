package io.raftkv.cli.console;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.config.ConfigException;
import io.raftkv.kvclient.KvException;
import io.raftkv.service.ServiceException;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.io.PrintStream;
import java.net.BindException;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts exceptions to messages that state the remedy, and to exit codes.
 *
 * <p>Threads: any; no state.
 */
public final class Failures {
    private Failures() {}

    /** Prints the message to {@code err} and returns the exit code. */
    public static int report(Throwable thrown, PrintStream err) {
        Throwable failure = FailureText.unwrapped(thrown);
        if (failure instanceof ConfigException || failure instanceof IllegalArgumentException) {
            err.println("raftkv: " + failure.getMessage());
            return ExitCode.USAGE;
        }
        String hint = hint(failure);
        if (hint == null) {
            err.println("raftkv: this is a bug in RaftKV; please report it with the following lines");
            failure.printStackTrace(err);
        } else {
            err.println("raftkv: " + FailureText.of(failure) + hint);
        }
        return ExitCode.FAILED;
    }

    /** Returns the remedy, with a separator before it. Empty: the message contains the remedy. Null: the failure is a bug. */
    private static @Nullable String hint(Throwable failure) {
        if (Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause.toString().contains("Too many open files"))) {
            return "; the process can open too few files, so raise that limit (ulimit -n)";
        }
        if (failure instanceof BindException) {
            return String.valueOf(failure.getMessage()).contains("in use")
                    ? "; end the process that uses the port, or choose another port"
                    : "; --listen needs an address of this machine; --announce may be another address";
        }
        if (failure instanceof KvException
                || failure instanceof ServiceException
                || failure instanceof CoordinatorException
                || failure instanceof IOException
                || failure instanceof IllegalStateException && failure.getMessage() != null) {
            return "";
        }
        return null;
    }
}
