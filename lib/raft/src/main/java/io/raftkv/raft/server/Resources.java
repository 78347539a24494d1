package io.raftkv.raft.server;

import java.io.IOException;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Closes resources in the reverse order of their opening, also when one of them fails to close. Threads: any. */
final class Resources {
    private final ArrayDeque<AutoCloseable> open = new ArrayDeque<>();

    synchronized <T extends AutoCloseable> T add(T resource) {
        open.push(resource);
        return resource;
    }

    synchronized void close() throws IOException {
        Throwable first = null;
        for (AutoCloseable resource = open.poll(); resource != null; resource = open.poll()) {
            first = close(resource, first);
        }
        if (first instanceof IOException e) {
            throw e;
        }
        if (first != null) {
            throw new IOException("the server was not closed cleanly: " + first, first);
        }
    }

    private static @Nullable Throwable close(AutoCloseable resource, @Nullable Throwable first) {
        try {
            resource.close();
            return first;
        } catch (Throwable e) {
            if (first == null) {
                return e;
            }
            first.addSuppressed(e);
            return first;
        }
    }

    /** Closes all resources after a failed start. Errors while closing are added to {@code failure}. */
    synchronized void closeAfter(Throwable failure) {
        try {
            close();
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }
}
