package io.raftkv.kvserver.engine;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the memory of the pages that were added or copied since a savepoint, from the changes alone. Replicas have different pages, but
 * the same estimate. Each change may copy a page. But the new pages of a value are never more than all its pages, and the same holds for the
 * whole shard.
 *
 * <p>Threads: the loop of the shard.
 */
final class NewPages {
    /** The leaf of a key, and a share of the leaf of its deadline. */
    private static final int KEY_BYTES = 3 * 1024;

    /** The entry of a key in {@link #values}, besides the bytes of the key. */
    private static final int ENTRY_BYTES = 128;

    private final Totals totals;
    private final Map<Name, Value> values = new LinkedHashMap<>();
    private long pageBytes;
    private long entryBytes;

    /** Most changes concern the same key as the one before. */
    private @Nullable Name lastName;

    private Value last = new Value();

    private record Name(int database, Key key) {}

    private static final class Value {
        long bytes;
    }

    NewPages(Totals totals) {
        this.totals = totals;
    }

    /** Pages are two thirds full on average. */
    static long ofRows(long logicalBytes) {
        return logicalBytes + logicalBytes / 2;
    }

    long bytes() {
        return entryBytes + Math.min(pageBytes, ofRows(totals.bytes()));
    }

    /** Notes a change of the row of a key. */
    void changed(int database, Key key) {
        if (lastName == null || lastName.database != database || !lastName.key.equals(key)) {
            lastName = new Name(database, key);
            last = values.computeIfAbsent(lastName, name -> {
                pageBytes += KEY_BYTES;
                entryBytes += ENTRY_BYTES + name.key.bytes().length;
                return new Value();
            });
        }
    }

    /**
     * Notes a change of the tree of a value.
     *
     * @param most the bytes of all its pages afterwards
     */
    void changed(int database, Key key, long more, long most) {
        changed(database, key);
        long bytes = Math.min(last.bytes + more, most);
        pageBytes += bytes - last.bytes;
        last.bytes = bytes;
    }

    /** A value gets another name. Its pages count until the savepoint ends. */
    void moved(int database, Key key) {
        changed(database, key);
        last.bytes = 0;
    }

    /** All values may have other names now. */
    void movedAll() {
        values.clear();
        entryBytes = 0;
        lastName = null;
    }
}
