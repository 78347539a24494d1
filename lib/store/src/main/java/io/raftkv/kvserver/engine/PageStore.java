package io.raftkv.kvserver.engine;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Stores pages by their numbers, for example in a database on disk.
 *
 * <p>Nothing needs to be durable before {@link #sync}. After a crash, the store must be in a state between the last sync and the crash: it
 * contains the effects of all calls up to some moment, and of no later ones.
 *
 * <p>The methods that write throw a {@link DiskFullException} if there is no room. The same calls can be repeated later. They throw a {@link
 * DamagedPageException} if they have found damage in the store.
 *
 * <p>Threads: {@link #read} any; the other methods one at a time.
 */
public interface PageStore extends AutoCloseable {
    /**
     * Returns what the last {@link #sync} has received, or null.
     *
     * @throws DamagedPageException if that is damaged
     * @throws IOException if the disk has failed
     */
    byte @Nullable [] root() throws IOException;

    /**
     * Returns a page.
     *
     * @throws DamagedPageException if the page is missing or damaged
     * @throws IOException if the disk has failed
     */
    byte[] read(long number) throws IOException;

    /** Lets the next start begin without data, because a page is missing or damaged. Threads: any. */
    void setAsideAtNextStart();

    /** Stores the first {@code length} bytes of an array as a page. {@link #read} may not find the page before {@link #write}. */
    void put(long number, byte[] page, int length) throws IOException;

    /** Deletes a page. */
    void delete(long number) throws IOException;

    /** Deletes all pages from this number on. */
    void deleteFrom(long number) throws IOException;

    /** Completes all earlier calls, so that {@link #read} finds the new pages. */
    void write() throws IOException;

    /** Stores the root, and returns when all earlier calls and the root are durable. */
    void sync(byte[] root) throws IOException;

    /** Returns the size of the files, with the space of deleted pages. Threads: any. */
    default long dataBytes() {
        return 0;
    }

    /** Begins to return the space of deleted pages to the file system. Does not wait. Threads: any. */
    default void compact() {}

    /** Deletes everything. A crash before the end leaves the old content, or none. */
    void clear() throws IOException;

    /** Closes the store. Later reads fail. What was not synced may be lost. */
    @Override
    void close();
}
