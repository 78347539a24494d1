package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Pages that are written together, and pages that are deleted. If there is a checkpoint, everything is durable afterwards.
 *
 * <p>Threads: immutable. The content of the pages does not change until the batch was written.
 */
final class PageBatch {
    /** A changed page, and its content at the time of the batch. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Write(CachedPage page, byte[] content) {}

    private final List<Write> writes;
    private final long[] deleted;
    private final long bytes;
    private final @Nullable Checkpoint checkpoint;
    private final CompletableFuture<@Nullable Void> done = new CompletableFuture<>();

    PageBatch(List<Write> writes, long[] deleted, @Nullable Checkpoint checkpoint) {
        this.writes = writes;
        this.deleted = deleted;
        this.checkpoint = checkpoint;
        long sum = 0;
        for (Write write : writes) {
            sum += write.content.length;
        }
        bytes = sum;
    }

    List<Write> writes() {
        return writes;
    }

    long bytes() {
        return bytes;
    }

    /** Null if the batch only makes room in memory. */
    @Nullable
    Checkpoint checkpoint() {
        return checkpoint;
    }

    /** Completes when the batch is in the store, or fails. */
    CompletableFuture<@Nullable Void> done() {
        return done;
    }

    /** @param check called before each step; ends the call by an exception */
    void writeTo(PageStore store, Runnable check) throws IOException {
        for (Write write : writes) {
            check.run();
            store.put(write.page.number, write.content, Page.length(write.content, 0));
        }
        for (long number : deleted) {
            check.run();
            store.delete(number);
        }
        store.write();
        if (checkpoint != null) {
            checkpoint.writeTo(store);
        }
    }

    /** Passes the numbers and the written contents of all pages to {@code visitor}. */
    void forEach(BiConsumer<Long, byte[]> visitor) {
        for (Write write : writes) {
            visitor.accept(write.page.number, write.content);
        }
    }
}
