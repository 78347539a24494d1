package io.raftkv.transfer.backup;

import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Predicate;

/**
 * A folder that has the files of a backup, or several such folders: on this machine, or in S3.
 *
 * <p>Threads: one.
 */
public interface BackupStore extends AutoCloseable {
    /** Returns the name by which users know the folder, or one of its files if {@code name} is not empty. */
    String location(String name);

    /** Returns a folder within this one, which needs no closing. */
    BackupStore child(String name);

    /** Returns the names of the folders within this one. */
    SortedSet<String> children() throws IOException;

    /** Returns the length of each file by its name. */
    SortedMap<String, Long> files() throws IOException;

    InputStream open(String name) throws IOException;

    /** Returns where to write a file on this machine, before {@link #put}. */
    Path draft(String name) throws IOException;

    /** Stores the complete draft of a file durably, or continues to do so. */
    void put(String name) throws IOException;

    /** Deletes the files with such names, their drafts and their parts. Then the folder is gone if it has no others. */
    void delete(Predicate<String> names) throws IOException;

    /** Aborts the unfinished uploads of files with such names, also those of other processes. */
    default void abortUploads(Predicate<String> names) throws IOException {}

    /** Gives up the drafts with such names that {@link #put} has not stored, and aborts their uploads. May be repeated after a failure. */
    default void abandonDrafts(Predicate<String> names) throws IOException {}

    /** Returns the missing rights among those that only large files or the deletion of old backups need. Changes no file. */
    default List<String> missingRights(boolean deletes) throws IOException {
        return List.of();
    }

    /** Returns whether a request that was given up and repeated can still be executed, after later ones. */
    default boolean mayWriteLate() {
        return false;
    }

    /** Stores a short file. */
    default void write(String name, String text) throws IOException {
        WholeFile.write(draft(name), text);
        put(name);
    }

    @Override
    void close() throws IOException;
}
