package io.raftkv.transfer.text;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.kvclient.KvException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/**
 * Describes exceptions to an operator.
 *
 * <p>Threads: any; no state.
 */
public final class FailureText {
    private FailureText() {}

    /** Returns one line about a failure. */
    public static String of(Throwable thrown) {
        Throwable failure = unwrapped(thrown);
        String text = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        if (failure instanceof FileSystemException file && file.getReason() == null) {
            // The message contains only the path. The class states the reason.
            text = file.getFile() + ": " + reason(file);
        }
        if (isUnreachable(failure)) {
            return sentence(text) + " Other addresses: --coordinators or $RAFTKV_COORDINATORS";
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

    /** Returns the cause within the wrappers of futures and streams. */
    public static Throwable unwrapped(Throwable thrown) {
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
