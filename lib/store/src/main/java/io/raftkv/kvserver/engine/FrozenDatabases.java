package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.ref.Cleaner;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state of an engine at one moment. {@link Pages} explains why another thread may read the state.
 *
 * <p>Threads: one background thread; {@link #close} the loop of the shard.
 */
final class FrozenDatabases implements Engine.Frozen {
    /** A replica that has failed no longer closes its frozen states. */
    private static final Cleaner ABANDONED = Cleaner.create();

    private final Pages pages;
    private final SortedMap<Integer, Database> databases = new TreeMap<>();
    private final int level;
    /** The time of the last command. */
    private final long timeMs;

    private final Pages.Hold hold;
    private final Cleaner.Cleanable reading;
    private boolean isWritten;

    /** Holds the pages of these databases. */
    FrozenDatabases(Pages pages, List<Database> databases, int level, long timeMs) {
        this.pages = pages;
        this.level = level;
        this.timeMs = timeMs;
        this.hold = pages.hold();
        pages.room().readerBegan();
        this.reading = ABANDONED.register(this, pages.room()::readerEnded);
        databases.forEach(database -> this.databases.put(database.number, database));
    }

    @Override
    public View read(int database) {
        checkUnwritten();
        KeyspaceView view = new KeyspaceView(pages.reader());
        view.begin(databases.getOrDefault(database, new Database(database)), timeMs, timeMs, KeyspaceView.NO_LIMIT);
        return view;
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        checkUnwritten();
        isWritten = true;
        DatabaseSnapshot.write(pages.reader(), pages.passing(hold), databases.values(), level, timeMs, out);
    }

    private void checkUnwritten() {
        if (isWritten) {
            throw new IllegalStateException("the state was written, and has released its pages");
        }
    }

    @Override
    public void endReading() {
        pages.endReading(hold);
        reading.clean();
    }

    @Override
    public void close() {
        pages.close(hold);
        reading.clean();
    }
}
