package io.raftkv.callback;

import io.raftkv.config.Internal;
import java.util.concurrent.CompletableFuture;

/**
 * Work that a framework ends before the objects that it uses. The client stays open.
 *
 * <p>Threads: any. Each method may be called repeatedly.
 */
@Internal
public interface Pausable {
    /** Lets no further work begin, without blocking. The future completes when the running work has returned. */
    CompletableFuture<Void> pause();

    /** Reverses {@link #pause}. */
    void resume();
}
