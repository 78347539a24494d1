package io.raftkv.kvserver.engine;

import org.jspecify.annotations.Nullable;

/**
 * The order in which the keys of a database expire: a tree with rows without values, whose keys are {@code u64 deadline | u64 position |
 * key}.
 *
 * <p>Threads: the loop of the shard.
 */
final class Deadlines {
    private final TreeEditor editor;
    private final TreeReader reader;
    private final KeyBuffer row = new KeyBuffer();

    Deadlines(Pages pages) {
        editor = new TreeEditor(pages);
        reader = new TreeReader(pages);
    }

    void add(Database database, long deadlineMs, Key key) {
        row.set(deadlineMs, key);
        if (!editor.find(database.deadlines, row.bytes(), row.length())) {
            editor.insert(row.bytes(), row.length(), 0);
            database.deadlines = editor.root();
        }
    }

    void remove(Database database, long deadlineMs, Key key) {
        row.set(deadlineMs, key);
        if (!editor.find(database.deadlines, row.bytes(), row.length())) {
            throw new IllegalStateException("the deadline " + deadlineMs + " of key " + key + " is missing");
        }
        editor.remove();
        database.deadlines = editor.root();
    }

    /** Returns the next deadline, or {@link View#NO_DEADLINE}. */
    long nextMs(Database database) {
        if (database.deadlines == Pages.NONE) {
            return View.NO_DEADLINE;
        }
        reader.at(database.deadlines, 0);
        return KeyBuffer.deadlineMs(reader);
    }

    /** Returns the key that expires next, if its deadline has passed. */
    @Nullable
    Key nextExpired(Database database, long timeMs) {
        if (nextMs(database) > timeMs || database.deadlines == Pages.NONE) {
            return null;
        }
        return KeyBuffer.expiringKey(reader);
    }
}
