package io.raftkv.raft.log;

import java.io.Closeable;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns the space of large deleted files in steps, because one large deletion stalls every sync on its file system. Such a file has
 * lost its name durably, and stays open until it is empty. So a crash leaves nothing of it.
 *
 * <p>Threads: any.
 */
final class DeletedFiles implements Closeable {
    static final int STEP_BYTES = 2 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(DeletedFiles.class);

    private final Executor thread;
    private final Supplier<LongConsumer> paces;
    private final LongSupplier usableBytes;
    private final long marginBytes;
    /** The present size of each file. */
    private final Map<UninterruptibleFile, Long> files = new ConcurrentHashMap<>();

    private volatile boolean isClosed;

    /**
     * @param paces returns for each file a function that receives the bytes of each step, and may sleep
     * @param usableBytes returns the free space of the file system
     * @param marginBytes with less free space, all files are freed at once
     */
    DeletedFiles(Executor thread, Supplier<LongConsumer> paces, LongSupplier usableBytes, long marginBytes) {
        this.thread = thread;
        this.paces = paces;
        this.usableBytes = usableBytes;
        this.marginBytes = marginBytes;
    }

    static boolean isLarge(long bytes) {
        return bytes > 2 * STEP_BYTES;
    }

    /** Returns whether a file of this size should be freed in steps. */
    boolean accepts(long bytes) {
        return !isClosed && isLarge(bytes) && hasRoom(usableBytes.getAsLong() - bytes);
    }

    /** Takes over a file that has no name and no reader. */
    void add(UninterruptibleFile file, long bytes) {
        files.put(file, bytes);
        try {
            thread.execute(() -> shorten(file, bytes));
        } catch (RejectedExecutionException closed) {
            release(file);
        }
    }

    /** Returns the free space including that of the deleted files. Frees these at once if their space may be needed soon. */
    long usableBytes() {
        long usable = usableBytes.getAsLong();
        if (files.isEmpty() || hasRoom(usable)) {
            return usable + heldBytes();
        }
        files.keySet().forEach(this::release);
        return usableBytes.getAsLong();
    }

    private boolean hasRoom(long usable) {
        return usable - heldBytes() >= marginBytes;
    }

    private long heldBytes() {
        return files.values().stream().mapToLong(Long::longValue).sum();
    }

    private void shorten(UninterruptibleFile file, long bytes) {
        LongConsumer pace = paces.get();
        try {
            for (long left = bytes - STEP_BYTES; left > 0 && files.replace(file, left) != null; left -= STEP_BYTES) {
                file.truncate(left);
                // A file system with a journal frees the blocks at its next commit, which would be that of the log.
                file.force();
                pace.accept(STEP_BYTES);
            }
        } catch (IOException e) {
            LOG.debug("a deleted file is freed at once, because it could not be shortened: {}", e.toString());
        } finally {
            release(file);
        }
    }

    private void release(UninterruptibleFile file) {
        files.remove(file);
        try {
            file.close();
        } catch (IOException e) {
            LOG.warn("could not close a deleted file; its space may stay in use: {}", e.toString());
        }
    }

    /** Frees all files at once, also those that are deleted later. */
    @Override
    public void close() {
        isClosed = true;
        files.keySet().forEach(this::release);
    }
}
