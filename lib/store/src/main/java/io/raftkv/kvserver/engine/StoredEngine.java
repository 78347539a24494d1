package io.raftkv.kvserver.engine;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a {@link PageEngine} on disk, for more data than memory. The state on disk is that of the last complete {@link #checkpoint}, with all
 * databases and records.
 *
 * <p>Threads: the loop of the shard, unless stated otherwise.
 */
public final class StoredEngine {
    /** What the reader of a frozen state keeps beside the cache. */
    public static final int READER_BYTES = PageReader.KEPT_BYTES;

    /** Steps of commands and changes of pages after which a checkpoint is due. A restart repeats them in few seconds. */
    private static final long MAX_WORK = 250_000;
    /** How long {@link #tidy} may delay commands. */
    private static final long TIDY_NANOS = TimeUnit.MILLISECONDS.toNanos(30);
    /** Steps between two looks at the clock. Each step may read a page from the disk. */
    private static final int TIDY_STEPS = 50;

    private final PageStore store;
    private final CacheMemory memory;
    private final Executor background;

    private volatile PageWriter writer;
    private volatile boolean isClosing;
    private StoredPages pages;
    private PageEngine engine;
    private PageRecords records;
    /** The work until the last checkpoint, see {@link #work}. */
    private long savedWork;

    private CompletableFuture<@Nullable Void> lastCheckpoint = CompletableFuture.completedFuture(null);

    /**
     * Opens the state in a store.
     *
     * @param background writes pages
     * @param rest receives what {@link #checkpoint} has written behind the state; not called if there is no state
     */
    public StoredEngine(PageStore store, CacheMemory memory, Executor background, RestReader rest) throws IOException {
        this.store = store;
        this.memory = memory;
        this.background = background;
        byte[] bytes = store.root();
        StateRoot root = null;
        if (bytes != null) {
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
            root = StateRoot.read(in);
            rest.read(in);
        }
        long next = root == null ? 0 : root.nextPage();
        // These pages were written after the checkpoint.
        store.deleteFrom(next);
        begin(next);
        if (root != null) {
            engine.restore(root);
            records = new PageRecords(pages, root.records());
            pages.continueWith(root.released());
        }
    }

    /** Writes a part of the state outside the engine. Threads: a background thread. */
    @FunctionalInterface
    public interface RestWriter {
        void writeTo(OutputStream out) throws IOException;
    }

    /** Reads a part of the state outside the engine. */
    @FunctionalInterface
    public interface RestReader {
        void read(InputStream in) throws IOException;
    }

    private void begin(long next) {
        writer = new PageWriter(store, background, memory::nanoTime);
        if (isClosing) {
            writer.willClose();
        }
        pages = new StoredPages(writer, memory, next);
        engine = new PageEngine(pages);
        records = new PageRecords(pages, Pages.NONE);
        savedWork = 0;
    }

    /** Returns the present engine. {@link #clear} replaces it. */
    public PageEngine engine() {
        return engine;
    }

    /** Deletes everything, also damaged pages. Fails after a failure of the disk, which must not be used again. */
    public void clear() throws IOException {
        writer.checkDisk();
        // A frozen state may still be read. Its pages are missing then, and no other page has their numbers.
        long next = pages.next();
        release();
        store.clear();
        begin(next);
    }

    private void release() {
        writer.close();
        pages.close();
    }

    /** Stores a record. An empty value removes the record. */
    public void putRecord(byte[] key, ByteBuffer value) {
        pages.relieve();
        if (!value.hasRemaining()) {
            records.remove(key);
        } else {
            records.put(key, value);
        }
    }

    /** Passes all records to {@code visitor}. */
    public void forEachRecord(BiConsumer<byte[], byte[]> visitor) {
        records.forEach(visitor);
    }

    /**
     * Returns whether a new checkpoint is useful: a restart would have to repeat many commands, or the disk contains many pages that are not
     * needed any more.
     */
    public boolean isCheckpointDue() {
        return isBehind() && lastCheckpoint.isDone();
    }

    /**
     * Returns whether a checkpoint should have ended already. Pages that are freed meanwhile take memory, because the next checkpoint contains
     * their numbers.
     */
    public boolean isBehind() {
        return work() - savedWork > MAX_WORK;
    }

    /** Frees space of deleted values, for a short time only. Returns whether some is left. */
    public boolean tidy(int maxSteps) {
        long begin = memory.nanoTime();
        boolean isLeft;
        int steps = 0;
        do {
            isLeft = engine.tidy(TIDY_STEPS);
            steps += TIDY_STEPS;
        } while (isLeft && steps < maxSteps && memory.nanoTime() - begin < TIDY_NANOS);
        return isLeft;
    }

    private long work() {
        return engine.work() + pages.changes();
    }

    /**
     * Makes the present state durable in the background, while further commands are executed.
     *
     * @return completes when the state is durable
     */
    public CompletableFuture<@Nullable Void> checkpoint(RestWriter rest) {
        engine.end();
        pages.relieve();
        List<ReleasedPages.Part> released = pages.listReleased();
        StateRoot root = new StateRoot(
                engine.featureLevel(),
                engine.lastTimeMs(),
                pages.next(),
                records.root(),
                engine.deletedTrees(),
                pages.released(),
                engine.copyDatabases());
        savedWork = work();
        lastCheckpoint =
                pages.write(new Checkpoint(root, released, pages.hold(), rest)).done();
        return lastCheckpoint;
    }

    /** See {@link PageStore#dataBytes}. */
    public long storeBytes() {
        return store.dataBytes();
    }

    /** See {@link PageStore#compact}. */
    public void compactStore() {
        store.compact();
    }

    /** Returns whether a page could not be read or written. Then the next command fails. */
    public boolean hasFailed() {
        return writer.hasFailed();
    }

    /**
     * The engine will be closed soon. So it fails if the disk is full, instead of waiting for room, or if the disk is too slow for the last
     * checkpoint. Threads: any.
     */
    public void willClose() {
        isClosing = true;
        writer.willClose();
    }

    /** Stops writing. What was not part of a complete checkpoint is lost. */
    public void close() {
        release();
        store.close();
    }
}
