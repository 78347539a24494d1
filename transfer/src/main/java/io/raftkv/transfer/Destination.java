package io.raftkv.transfer;

import io.raftkv.resp.RespValue;
import java.util.concurrent.CompletableFuture;

/**
 * Where keys are written to.
 *
 * <p>Threads: any.
 */
public interface Destination extends AutoCloseable {
    /** Sends a command. After a failure, the command may have been executed. */
    CompletableFuture<RespValue> send(int database, byte[]... command);

    @Override
    void close();
}
