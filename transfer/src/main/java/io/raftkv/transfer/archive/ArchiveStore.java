package io.raftkv.transfer.archive;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.SortedMap;
import java.util.function.Predicate;

/**
 * The folder with the objects of one cluster's archive.
 *
 * <p>Threads: one.
 */
public interface ArchiveStore {
    /** The bytes of a new object. */
    @FunctionalInterface
    interface Content {
        /** Returns the name of the object, which depends on its bytes. */
        String writeTo(OutputStream out) throws IOException;
    }

    /** Returns the name by which users know the folder, or an object if {@code name} is not empty. */
    String location(String name);

    /** Returns the length of each object by its name. */
    SortedMap<String, Long> objects() throws IOException;

    InputStream open(String name) throws IOException;

    /** Stores an object durably, and returns its name. After a failure, the whole object may exist, but never a part of it. */
    String add(Content content) throws IOException;

    void delete(Predicate<String> names) throws IOException;
}
