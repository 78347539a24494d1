package coordinators;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Waits for replies and checks them.
 *
 * <p>Threads: any.
 */
public final class Replies {
    public static final int PATIENCE_SECONDS = 30;

    private Replies() {}

    /** Returns the result of a future. The message of a failure names {@code what} was awaited. */
    public static <T> T await(Future<T> future, String what) throws InterruptedException {
        try {
            return future.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException(what + " failed: " + e.getCause(), e);
        } catch (TimeoutException e) {
            throw new IllegalStateException(what + " did not complete in " + PATIENCE_SECONDS + " s", e);
        }
    }

    static void expect(String written, String read) {
        if (!written.equals(read)) {
            throw new IllegalStateException("read '" + read + "' after writing '" + written + "'");
        }
    }
}
