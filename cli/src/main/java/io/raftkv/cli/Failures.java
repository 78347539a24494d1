package io.raftkv.cli;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.config.ConfigException;
import io.raftkv.kvclient.KvException;
import io.raftkv.service.ServiceException;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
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
        Throwable failure = unwrapped(thrown);
        if (failure instanceof ConfigException || failure instanceof IllegalArgumentException) {
            err.println("raftkv: " + failure.getMessage());
            return ExitCode.USAGE;
        }
        String hint = hint(failure);
        if (hint == null) {
            err.println("raftkv: this is a bug in RaftKV; please report it with the following lines");
            failure.printStackTrace(err);
        } else {
            err.println("raftkv: " + text(failure) + hint);
        }
        return ExitCode.FAILED;
    }

    /** Returns one line about a failure, for shells. */
    public static String text(Throwable thrown) {
        Throwable failure = unwrapped(thrown);
        String text = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        if (failure instanceof FileSystemException file && file.getReason() == null) {
            // The message contains only the path. The class states the reason.
            text = file.getFile() + ": " + reason(file);
        }
        if (isUnreachable(failure)) {
            return sentence(text) + " Other addresses: --coordinators or $" + ClusterOptions.VARIABLE;
        } else if (failure instanceof CoordinatorException refused && refused.is(CoordinatorException.NO_LEADER)) {
            return sentence(text)
                    + " Start a majority of the coordinator nodes. ctl status shows the cluster meanwhile";
        }
        boolean unsure = failure instanceof CoordinatorException refused && refused.mayHaveHappened();
        return unsure && !text.contains("may ") ? text + "; the request may have been executed" : text;
    }

    private static String sentence(String text) {
        return text.endsWith(".") || text.endsWith("?") ? text : text + ".";
    }

    private static boolean isUnreachable(Throwable failure) {
        return failure instanceof CoordinatorException coordinator && coordinator.is(CoordinatorException.UNREACHABLE)
                || failure instanceof KvException client && client.code().equals(KvException.UNREACHABLE);
    }

    private static String reason(FileSystemException file) {
        if (file instanceof AccessDeniedException) {
            return "access is denied; check its owner and permissions";
        }
        if (file instanceof FileAlreadyExistsException) {
            return "is a file where a folder is needed";
        }
        return file instanceof NoSuchFileException
                ? "does not exist and cannot be created"
                : file.getClass().getSimpleName();
    }

    /** Returns the remedy, with a separator before it. Empty: the message contains the remedy. Null: the failure is a bug. */
    private static @Nullable String hint(Throwable failure) {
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

    private static Throwable unwrapped(Throwable thrown) {
        Throwable failure = thrown;
        while ((failure instanceof CompletionException
                        || failure instanceof ExecutionException
                        || failure instanceof UncheckedIOException)
                && failure.getCause() != null) {
            failure = failure.getCause();
        }
        return failure;
    }
}
